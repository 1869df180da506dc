import type { RecordOf } from '@idunn/authority';
import type { Entry } from '../world/ledger.ts';
import { OUR_FLEET } from '../world/sources.ts';
import type { World } from '../world/world.ts';
import { mayLie, mayOvertake } from './allowed-faults.ts';
import { forgotten } from './restored.ts';
import type { Judged, Violation } from './types.ts';

/**
 * I13: once `revoke` has returned, the build has no process, and gets no launch, lease, route or request on any target
 * that the reply did not name. Eventually it is gone from those too. No commit after the revocation admits it, and
 * neither does a deployment requested after a retirement.
 */
export function revocations({
  world,
  scenario,
  ended,
}: Pick<Judged, 'world' | 'scenario' | 'ended'>): readonly Violation[] {
  if (world.ledger.of('build-status').length === 0) return [];
  // Idunn cannot know if a driver falsely reports something as gone or published.
  const areDriversReliable = !mayLie(scenario) && !mayOvertake(scenario);
  const builds = new Builds(world);
  const findings = areDriversReliable ? usedAfterRevocation(world, builds, ended) : [];
  return [...findings, ...wronglyAdmitted(world, builds)].map((finding) => ({ of: 'I13', ...finding }));
}

type Finding = Omit<Violation, 'of'>;

/** The build that each launch runs. */
class Builds {
  readonly #world: World;
  readonly #byIncarnation = new Map<string, string>();

  constructor(world: World) {
    this.#world = world;
    for (const { key, next } of world.ledger.of('durable').flatMap(({ mutations }) => mutations)) {
      const sealed = key.kind === 'incarnation' ? (next as unknown as RecordOf<'incarnation'> | null) : null;
      if (sealed !== null) this.#byIncarnation.set(key.id, sealed.release.build);
    }
  }

  ofIncarnation = (incarnation: string | null): string => this.#byIncarnation.get(incarnation ?? '') ?? '';
  /** Whether our fleet made the launch. A rival fleet has its own records, so our revocations do not bind it. */
  isOurs = (activation: string): boolean => this.#world.fleets.get(activation) === OUR_FLEET;
  of = (activation: string): string => this.ofIncarnation(this.#world.activations.get(activation)?.incarnation ?? null);
  targetOf = (activation: string): string => this.#world.activations.get(activation)?.target ?? '';
}

/** The launches to which an entry grants something, or which it shows to have been granted something. */
function grantedLaunches(entry: Entry): readonly string[] {
  if (entry.kind === 'routed') return entry.activations;
  const isGrant = ['started', 'ran', 'granted', 'row', 'write', 'acked'].includes(entry.kind);
  return isGrant && 'activation' in entry && entry.activation !== null ? [entry.activation] : [];
}

function usedAfterRevocation(world: World, builds: Builds, ended: boolean): readonly Finding[] {
  const findings: Finding[] = [];
  /** Each revoked build, with the targets that the reply named. The build may still run on those for a while. */
  const revoked = new Map<string, readonly string[]>();
  const living = new Set<string>();
  // Only an operator stops processes that restored records do not know.
  const unrecorded = forgotten(world);
  const isBarred = (id: string): boolean =>
    builds.isOurs(id) && !unrecorded.has(id) && revoked.get(builds.of(id))?.includes(builds.targetOf(id)) === false;
  for (const entry of world.ledger.entries) {
    const report = (detail: string): void => void findings.push({ atMs: entry.atMs, detail });
    if (entry.kind === 'started') living.add(entry.activation);
    if (entry.kind === 'ended') living.delete(entry.activation);
    if (entry.kind === 'build-status' && entry.said === 'admitting') revoked.delete(entry.build);
    if (entry.kind === 'build-status' && entry.said === 'revoked') {
      revoked.set(entry.build, entry.unseen);
      for (const id of living) if (isBarred(id)) report(`${id} lives, and the revocation of its build was answered`);
    }
    for (const id of grantedLaunches(entry).filter(isBarred)) report(`${entry.kind}: ${id}, of a revoked build`);
  }

  const routed = [...world.routes.values()].flatMap(({ members }) => members.map(({ activation }) => activation));
  const leftOver = [...living, ...routed].filter(
    (id) => builds.isOurs(id) && !unrecorded.has(id) && revoked.has(builds.of(id)),
  );
  const atMs = world.time.nowMs;
  return [
    ...findings,
    ...(ended ? leftOver : []).map((id) => ({ atMs, detail: `${id}, of a revoked build, is left` })),
  ];
}

function wronglyAdmitted(world: World, builds: Builds): readonly Finding[] {
  const findings: Finding[] = [];
  const recordedStates = new Map<string, string>();
  const admitted = new Set<string>();
  /** Each retired build, with the deployments that were asked for since. */
  const retired = new Map<string, Set<string>>();
  for (const entry of world.ledger.entries) {
    const report = (detail: string): void => void findings.push({ atMs: entry.atMs, detail });
    if (entry.kind === 'restored') for (const map of [recordedStates, retired]) map.clear();
    if (entry.kind === 'build-status' && entry.said === 'retired') retired.set(entry.build, new Set());
    if (entry.kind === 'build-status' && entry.said === 'admitting') retired.delete(entry.build);
    if (entry.kind === 'answered' && !entry.repeated && ['up', 'rollback'].includes(entry.command.kind)) {
      for (const laterDeployments of retired.values()) laterDeployments.add(entry.transaction ?? '');
    }
    if (
      entry.kind === 'told-admitted' &&
      retired.get(builds.ofIncarnation(entry.incarnation))?.has(entry.transaction)
    ) {
      report(`${entry.transaction} deployed a retired build`);
    }

    for (const { key, next } of entry.kind === 'durable' ? entry.mutations : []) {
      if (key.kind === 'release') recordedStates.set(key.id, (next as unknown as RecordOf<'release'>).state);
      const replica = key.kind === 'target' ? ((next as unknown as RecordOf<'target'> | null)?.admitted ?? null) : null;
      // The key includes the epoch, because a rollback admits the same process again under another epoch.
      const admission = `${replica?.document.activation} ${replica?.epoch}`;
      if (replica === null || !builds.isOurs(replica.document.activation) || admitted.has(admission)) continue;
      admitted.add(admission);
      if (recordedStates.get(replica.build) === 'revoked')
        report(`${replica.document.activation} was admitted, though revoked`);
    }
  }
  return findings;
}
