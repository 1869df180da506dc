import type { IncarnationKey } from '@idunn/readiness';
import { DOOMED } from '../world/behaviour.ts';
import type { Entry } from '../world/ledger.ts';
import type { TargetShape } from '../world/sources.ts';
import type { World } from '../world/world.ts';
import { stopIntent } from './down.ts';
import { isShutOut } from './migrations.ts';
import { forgotten, forgottenEvents, isHeld } from './restored.ts';
import type { Judged, Violation } from './types.ts';

/** The longest wait between two attempts, plus a program's start time. */
const LONGEST_WAIT_MS = 300_000 + 10_000;
/** The longest wait for a target that is stuck past its fence: the backoff cap, plus the time of a failed launch. */
const LONGEST_STUCK_MS = 5_000 + 10_000;

const targetOf = (incarnation: IncarnationKey): string => incarnation.slice(0, incarnation.lastIndexOf('@'));

/** The incarnation last reported as admitted for each target, unless the target was taken down since. */
export function admittedByTarget(world: World): ReadonlyMap<string, IncarnationKey> {
  const lost = forgottenEvents(world);
  const admitted = new Map<string, IncarnationKey>();
  for (const entry of world.ledger.entries) {
    if (entry.kind === 'told-admitted' && entry.incarnation !== null && !lost.has(entry)) {
      admitted.set(targetOf(entry.incarnation), entry.incarnation);
    }
    admitted.delete(stopIntent(entry)?.target ?? '');
  }
  return admitted;
}

/**
 * I9: an admitted release is restarted forever. Once faults have stopped, every target that ever admitted a release is
 * served: one of its processes is alive, active, and named by the lease and the route. While no process was alive and
 * no hold was engaged, the next launch always came within the longest wait.
 */
export const continuity = (judged: Judged): readonly Violation[] =>
  [...admittedByTarget(judged.world).keys()].flatMap((target) => {
    if (isHeld(judged, target) || isShutOut(judged, target)) return [];
    const detail = unsettled(judged, target);
    const { world } = judged;
    const down: readonly Violation[] = detail === null ? [] : [{ of: 'I9', atMs: world.time.nowMs, detail }];
    return [...down, ...longGaps(world, target)];
  });

/**
 * Says what a target still lacks once faults have stopped, or returns `null` if it lacks nothing. For a target that is
 * stuck past its fence, it is enough that Idunn keeps relaunching it, because possibly no launch can survive.
 */
export function unsettled(
  { world, results, deploys, shapes }: Pick<Judged, 'world' | 'results' | 'deploys' | 'shapes'>,
  target: string,
): string | null {
  const lacking = whyNotServed(world, target, shapes[target]);
  if (lacking === null) return null;
  const isStuck = deploys.some(
    (deploy, at) => deploy.target === target && results[at]?.outcome === 'operator-required',
  );
  if (!isStuck) return `${target} was admitted; ${lacking}`;
  const last = world.ledger.of('started').findLast(({ activation }) => isActivationOf(world, activation, target));
  const holder = world.named(target)?.activation ?? last?.activation ?? '';
  if (last === undefined || world.processes.get(holder)?.alive === true) return null;
  const isTrying = world.time.nowMs - last.atMs <= (isReplaced(world, target) ? LONGEST_WAIT_MS : LONGEST_STUCK_MS);
  return isTrying ? null : `${target} is stuck, and nothing of it was launched since ${last.atMs} ms`;
}

/**
 * Whether another transaction followed the stuck one. Continuity then restarts the lease holder, with its own waits.
 */
function isReplaced(world: World, target: string): boolean {
  const stuck = world.ledger
    .of('told-ended')
    .findLast((told) => told.target === target && told.outcome === 'operator-required');
  const begun = world.ledger.of('told-phase').findLast((told) => told.target === target);
  return stuck !== undefined && begun !== undefined && begun.transaction !== stuck.transaction;
}

const isActivationOf = (world: World, activation: string, target: string): boolean =>
  world.processes.get(activation)?.activation.target === target;

/** Why a target is not served, or `null`. It needs a live, active process that both the lease and the route name. */
function whyNotServed(world: World, target: string, shape: TargetShape | undefined): string | null {
  const stateful = (shape?.stores ?? 0) > 0;
  // For a stateless target, a launch whose records were lost in a restore is named nowhere, so it is not the serving
  // one.
  const forgottenIds = stateful ? new Set<string>() : forgotten(world);
  const allLaunches = [...world.processes.values()].filter((launch) => launch.activation.target === target);
  const launched = allLaunches.filter(({ id }) => !forgottenIds.has(id));
  const last = launched.at(-1);
  if (last === undefined || DOOMED.has(last.behaviour)) return null;

  const living = launched.filter(({ alive }) => alive);
  if (living.length === 0) return 'nothing of it lives';
  const active = living.filter(({ state }) => state === 'active' || state === 'degraded');
  const [first] = active;
  if (first === undefined) return `${living.map(({ id }) => id).join(' and ')} never became active`;
  const leaseHolder = world.named(target)?.activation;
  const holder = stateful ? active.find(({ id }) => id === leaseHolder) : first;
  if (holder === undefined) return `its lease names ${leaseHolder ?? 'nobody'}, and ${first.id} is active`;
  const routed = world.route(target)?.members.some(({ activation }) => activation === holder.id);
  return shape?.routed !== true || routed === true ? null : `${holder.id} is active, and no route leads to it`;
}

/** Finds overlong periods in which no process of the target was alive, excluding time under a hold. */
function longGaps(world: World, target: string): readonly Violation[] {
  const violations: Violation[] = [];
  let living = 0;
  let admitted = false;
  let held = false;
  let idleSince: number | null = null;
  const lost = forgottenEvents(world);
  for (const entry of world.ledger.entries) {
    if (isOf(world, entry, target)) {
      if (entry.kind === 'told-admitted' && !lost.has(entry)) admitted = true;
      if (entry.kind === 'stop') held = entry.engaged;
      if (entry.kind === 'started') living += 1;
      if (entry.kind === 'ended') living -= 1;
    }
    if (stopIntent(entry)?.target === target) admitted = false;
    const awaitsLaunch = admitted && !held && living === 0;
    if (idleSince !== null && entry.atMs - idleSince > LONGEST_WAIT_MS) {
      violations.push({
        of: 'I9',
        atMs: entry.atMs,
        detail: `nothing of ${target} was launched for ${entry.atMs - idleSince} ms`,
      });
      idleSince = entry.atMs;
    }
    idleSince = awaitsLaunch ? (idleSince ?? entry.atMs) : null;
  }

  const waitedMs = idleSince === null ? 0 : world.time.nowMs - idleSince;
  if (waitedMs > LONGEST_WAIT_MS) {
    violations.push({
      of: 'I9',
      atMs: world.time.nowMs,
      detail: `nothing of ${target} was launched for ${waitedMs} ms`,
    });
  }
  return violations;
}

export function isOf(world: World, entry: Entry, target: string): boolean {
  switch (entry.kind) {
    case 'started':
    case 'ended':
      return isActivationOf(world, entry.activation, target);
    case 'told-admitted':
      return entry.incarnation !== null && targetOf(entry.incarnation) === target;
    case 'stop':
      return entry.stop === 'hold' && entry.target === target;
    default:
      return false;
  }
}
