// Builds the view of a release: which targets use its build, and what a revocation or replacement still waits for.

import type { Digest } from '@idunn/kernel';
import { awaitMachine, unheard } from '../../decisions/machine/silence.ts';
import { subjectOf } from '../../decisions/revocation/gate.ts';
import { BUILD_ROLES, replacementFor, usesOf } from '../../decisions/revocation/uses.ts';
import { targetOf } from '../../model/replica-name.ts';
import type { BarredBuilds, ReleaseRecord } from '../../records/release.ts';
import { requesterIn } from '../../records/requester.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { EngineCore } from '../core.ts';
import type { Versioned } from '../journal.ts';
import { isoAt } from '../show.ts';
import type { ReleaseUse, ReleaseView } from './releases-api.ts';

/** The use of a build by one replica of a target. */
export interface Holding extends Pick<ReleaseUse, 'role' | 'plan'> {
  readonly actor: TargetActor;
}

export type Actors = ReadonlyMap<string, TargetActor>;

/** The users of each build, from the actors' memory. Synchronous, so the result is a consistent snapshot. */
export function holdingsOf(actors: Actors, only?: Digest): ReadonlyMap<Digest, readonly Holding[]> {
  const all = new Map<Digest, Holding[]>();
  for (const actor of actors.values()) {
    const transactions = [...actor.runs.values()].map(({ tx }) => tx);
    for (const [{ build, plan }, role] of actor.record === null ? [] : usesOf(actor.record.value, transactions)) {
      if (only !== undefined && build !== only) continue;
      if (!all.has(build)) all.set(build, []);
      all.get(build)?.push({ actor, role, plan });
    }
  }
  return all;
}

export function releaseView(
  { actors, core, barred }: { actors: Actors; core: EngineCore; barred: BarredBuilds | undefined },
  { value: record, generation }: Versioned<ReleaseRecord>,
  holdings: readonly Holding[],
): ReleaseView {
  const { build, state, source, sealedFor, replacing } = record;
  const isReplacing = replacing !== undefined && replacing.failure === undefined;

  const ranked = holdings.toSorted((a, b) => BUILD_ROLES.indexOf(a.role) - BUILD_ROLES.indexOf(b.role));
  const strongest = [...Map.groupBy(ranked, ({ actor }) => targetOf(actor.target))]
    .flatMap(([target, [first]]) => (first === undefined ? [] : [{ ...first, target }]))
    .sort((a, b) => (a.target < b.target ? -1 : 1));
  const uses = strongest.map(({ target, role, plan }) => {
    const replacement = role === 'serves' ? successorOf(actors.get(target), build, barred) : null;
    return { target, role, plan, replacement };
  });

  const unseen = (state === 'revoked' || isReplacing ? strongest : []).flatMap((use) => {
    const waitsOn = use.role === 'retained' ? unrecordedOn(core, use.target) : describeWait(use.actor);
    if (waitsOn === null) return [];
    const machine = unheard({ machine: core.machines?.of(use.target)?.evidence });
    if (machine === null) return [{ target: use.target, waitsOn }];
    const peer = machine.isCluster ? 'API server' : 'agent';
    const text = `${awaitMachine(machine).what}; the build may still run there, and ends when the ${peer} is back`;
    return [{ target: use.target, waitsOn: text, silent: true as const }];
  });

  const about = { build, state, generation, source, ...(record.package && { package: record.package }), sealedFor };
  const failure = replacing?.failure ?? null;
  return { ...about, ...requesterIn(record), since: isoAt(record.at), replacing: isReplacing, failure, uses, unseen };
}

/** The build that would replace `build`. A deployment that is already in progress takes precedence. */
function successorOf(first: TargetActor | undefined, build: Digest, barred: BarredBuilds | undefined): Digest | null {
  if (first === undefined || first.record === null) return null;
  const { firstInQueue } = first;
  const coming =
    firstInQueue === null || firstInQueue.result !== null || firstInQueue.state.phase === 'aborting'
      ? null
      : subjectOf(firstInQueue);
  if (coming !== null && coming.build !== build && barred?.[coming.build] === undefined) return coming.build;
  return replacementFor(first.record.value, build, barred)?.build ?? null;
}

function describeWait({ runs, record }: TargetActor): string {
  const { takenBy, restart, queue, draining } = record?.value ?? {};
  const run = runs.get(takenBy ?? restart ?? queue?.[0] ?? draining?.[0] ?? '');
  if (run === undefined) return 'its next step';
  return run.waiting === null ? run.tx.id : run.waiting.wait.what;
}

/**
 * Describes a process that the records do not name, as after they were restored from a backup. Idunn cannot tell which
 * build it runs, so it may run this one (I10).
 */
function unrecordedOn({ incidents }: EngineCore, target: string): string | null {
  const causes = incidents.causes(target);
  const isThere = causes.has('unrecorded-process') || causes.has('lease-row-unexpected');
  return isThere ? `a process that no record knows, and that may run this build; idunn down ${target} ends it` : null;
}
