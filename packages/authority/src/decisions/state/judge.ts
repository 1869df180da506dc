// Decides whether a target's data directory still holds the state that the target had (I15).

import { type Refusal, refusal } from '@idunn/kernel';
import type { HomeStanding } from '../../ports/home-port.ts';
import type { Marking, StateSight } from '../../ports/lease-port.ts';
import { lastServed, onDuty, type TargetRecord } from '../../records/target.ts';
import { admissionsOf } from '../checks/retention.ts';
import { firstEpochOf, leastEpoch } from '../region/home.ts';

export interface StateFacts {
  readonly target: TargetRecord;
  readonly home: HomeStanding | undefined;
  readonly root: string;
  /** What the driver found in the root, or `null` if the root is missing. */
  readonly sight: StateSight | null;
  /** Whether the driver reads markers. An older agent does not. */
  readonly readsMarker: boolean;
  /** Where the state was stored when the running program was first seen using it. */
  readonly heldAt?: StateSight['places'] | undefined;
  /** The owner that the claim must name if no state id is known. A start leaves this check to `judgeClaim`. */
  readonly owner?: string | undefined;
}

type RootFacts = Omit<StateFacts, 'home' | 'heldAt'>;

/** Whether the target has a state to protect. A failed first deployment served no client, so it does not count. */
export const hadState = (target: TargetRecord): boolean =>
  target.state !== undefined || (target.highestEpoch > 0 && lastServed(target) !== null);

/** True if the region has delivered data under a new stamp, and that data is not the known state yet. */
export const isDelivered = ({ target, home }: Pick<StateFacts, 'target' | 'home'>): boolean =>
  awaitsDelivery(target, leastEpoch(home));

export const awaitsDelivery = (target: TargetRecord, epoch: number): boolean =>
  onDuty(target) === null && epoch > Math.max(target.highestEpoch, firstEpochOf(target.state?.stamp ?? 0));

/** Why the root does not hold the state that the target had. `null` if it does, or if the target had none (I15). */
export function whyStateGone(facts: StateFacts): Refusal | null {
  const { target, root, sight, heldAt = {} } = facts;
  // A region's copies carry no marker. The region has checked what it delivered.
  if (!hadState(target) || (sight?.hasStores === true && isDelivered(facts))) return null;
  const mismatch = whyOtherState(facts);
  if (mismatch !== null || sight === null) return mismatch;

  const { earlierCopy, lacks } = sight;
  if (earlierCopy !== undefined && lacks.length === 1) return wentBack(target, lacks.join(), earlierCopy.release);
  if (lacks.length > 0) return gone(target, lacks.join(', and '), sight.lacksDatabase);
  const moved = Object.keys(heldAt).find((path) => (sight.places[path] ?? heldAt[path]) !== heldAt[path]);
  return moved === undefined ? null : replaced(target.target, moved === '.' ? root : `${root}/${moved}`);
}

/** Like `whyStateGone`, but ignores the condition of the stores. */
export function whyOtherState(facts: RootFacts): Refusal | null {
  const { target, root, sight } = facts;
  if (!hadState(target)) return null;
  if (sight === null) return gone(target, `${root} does not exist`);
  const mismatch = describeMismatch(facts, sight);
  if (mismatch !== null) return gone(target, `${root} ${mismatch}`);
  if (sight.epoch === null || sight.epoch >= (target.state?.epoch ?? 0)) return null;
  return wentBack(target, `${root} holds an earlier copy of it, from before ${target.target} last started`, null);
}

/**
 * What to write to the marker of a state that is in place, or `null` for nothing. The state watch passes the record as
 * `watched`. A start or a migration may replace a database, so a program counts as running only while no transaction is
 * active.
 */
export function markingOf({ isInUse, isOutdated }: StateSight, watched: TargetRecord | null): Marking | null {
  if (watched !== null && isInUse && onDuty(watched) === null) return 'stopped';
  const isAtRest = watched?.admitted && watched.queue.length === 0 && watched.restart === null;
  if (isAtRest && !isInUse) return 'running';
  return isOutdated ? 'update' : null;
}

/**
 * Describes what the root holds instead of the known state, or `null` if it holds that state. Records without a state
 * id use the owner claim.
 */
function describeMismatch({ target: { state }, readsMarker, owner }: RootFacts, sight: StateSight): string | null {
  if (state?.id === null) return null;
  if (state?.id !== undefined && readsMarker) {
    if (sight.id === state.id) return null;
    const whose = sight.owner === null ? '' : ` of ${sight.owner}`;
    const contents = sight.id === null ? describeUnmarked(sight) : `holds another state, ${sight.id}${whose}`;
    return `${contents}, where ${state.id} was expected`;
  }
  if (sight.owner === null) return `${describeUnmarked(sight)}, where the state with its owner claim was expected`;
  return owner === undefined || owner === sight.owner ? null : `holds the state of ${sight.owner}, not of ${owner}`;
}

const describeUnmarked = ({ hasStores }: StateSight): string =>
  hasStores ? 'holds stores without Idunn’s hidden files (.idunn-*)' : 'holds no state';

const gone = ({ target }: TargetRecord, because: string, isDatabase = false): Refusal =>
  refusal('state-gone', `The state of ${target} is gone: ${because}.`, {
    remedy:
      (isDatabase
        ? `Choose a backup from idunn backup ${target} --list, and`
        : 'Attach its disk, or put its files back. Or') +
      ` run idunn restore ${target} --from BACKUP. ` +
      `Or give that data up with idunn up ${target} --new-state.`,
  });

/**
 * The refusal for data that was set back to an earlier copy, which `release` used. The remedy begins with `down`,
 * because the newer release would otherwise restart on that data before the `up` ends.
 */
function wentBack(record: TargetRecord, because: string, release: string | null): Refusal {
  const { target } = record;
  const commit = admissionsOf(record).find((admission) => admission.release === release)?.revision;
  const remedy =
    'If it was taken back on purpose, accept it as it is, with the commit that served then: ' +
    `idunn down ${target} && idunn up ${target} --new-state --ref ${commit ?? 'COMMIT'} ; that deletes nothing. ` +
    `Otherwise put the newer data back, or choose a backup with idunn restore ${target}.`;
  return { ...gone(record, because), remedy };
}

const replaced = (target: string, path: string): Refusal =>
  refusal('state-gone', `${path} is another directory than the one in which ${target} runs and writes.`, {
    remedy:
      'Put the first one back. To go on with the copy, without what was written since it was made, run ' +
      `idunn down ${target} and idunn up ${target}.`,
  });
