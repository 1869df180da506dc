// Selects the old copies, file lists and blobs that can be deleted from the region's bucket.

import type { Claim } from '../model/claim.ts';
import { KEYS } from '../model/keys.ts';
import type { Listed } from '../ports/bucket.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/**
 * How many of the newest file lists are always kept. A follower may still be fetching one of them. A member that took
 * the service may also have chosen one just before a newer upload landed.
 */
const NEWEST_LISTS = 16;

/** All times come from the object store's clock, so a machine whose clock jumps deletes nothing early. */
export interface Retention {
  readonly nowMs: number;
  /** How far back a restore can go. */
  readonly keepMs: number;
}

type Stored = Pick<Listed, 'key' | 'modifiedMs'>;
const keysOf = (objects: readonly Stored[]): readonly string[] => objects.map(({ key }) => key);

/** The number that follows `prefix` in a key. Returns NaN if there is none, so that a foreign object is kept. */
const numberAfter = (prefix: string, key: string): number => Number(/^\d+(?=\/|$)/.exec(key.slice(prefix.length))?.[0]);

/**
 * Selects the stamps of a service's data that were abandoned more than `keepMs` ago, oldest first. A later claim can
 * only name the stamps that `claim` names, or higher ones, so the deletion is safe even if it happens late.
 */
export function stampsToDelete(claim: Claim, data: readonly Stored[], { nowMs, keepMs }: Retention): readonly number[] {
  const writePeriods = new Map<number, { readonly fromMs: number; readonly untilMs: number }>();
  for (const { key, modifiedMs } of data) {
    const stamp = numberAfter(KEYS.stamps(claim.service), key);
    const { fromMs = modifiedMs, untilMs = modifiedMs } = writePeriods.get(stamp) ?? {};
    writePeriods.set(stamp, { fromMs: Math.min(fromMs, modifiedMs), untilMs: Math.max(untilMs, modifiedMs) });
  }

  const isOld = (atMs: number): boolean => nowMs - atMs > keepMs;
  // A stamp's data may have been in use long after its last write. So the stamp counts as abandoned only if the claim's
  // source, or the first write under a later stamp, is old too.
  const isAbandoned = (stamp: number): boolean =>
    isOld(claim.source?.atMs ?? nowMs) ||
    [...writePeriods].some(([later, { fromMs }]) => later > stamp && isOld(fromMs));
  return [...writePeriods]
    .filter(([stamp]) => stamp < claim.stamp && stamp !== claim.source?.copy?.stamp)
    .filter(([stamp, { untilMs }]) => isOld(untilMs) && isAbandoned(stamp))
    .map(([stamp]) => stamp)
    .sort((one, other) => one - other);
}

/**
 * Selects the lists to delete from one store under one stamp, oldest first. It keeps the newest, and those that were
 * current at a full hour in the last day or at a midnight within `keepMs`.
 */
export function listsToDelete(lists: readonly Stored[], { nowMs, keepMs }: Retention): readonly string[] {
  const isKept = ({ modifiedMs: fromMs }: Stored, index: number): boolean => {
    const untilMs = lists[index + 1]?.modifiedMs ?? nowMs;
    const crossesBoundary = (stepMs: number): boolean => Math.floor(fromMs / stepMs) !== Math.floor(untilMs / stepMs);
    return (
      (crossesBoundary(HOUR_MS) && nowMs - untilMs <= DAY_MS) || (crossesBoundary(DAY_MS) && nowMs - untilMs <= keepMs)
    );
  };
  return keysOf(lists.slice(0, -NEWEST_LISTS).filter((list, index) => !isKept(list, index)));
}

/** What a service's lists reference. The lists must have been read after the claim. */
export interface Naming {
  readonly blobs: ReadonlySet<string>;
  /** The newest list of each store under the claim's stamp, by store id. */
  readonly positions: ReadonlyMap<string, number>;
}

/** The blobs that no list references and none ever will. A blob's key shows which list it was uploaded for. */
export function blobsToDelete(
  claim: Claim,
  blobs: readonly Stored[],
  naming: Naming,
  nowMs: number,
): readonly string[] {
  const prefix = KEYS.blobs(claim.service);
  const isListWritten = (key: string): boolean => {
    const [, store = '', position] = key.slice(prefix.length).split('/');
    const stamp = numberAfter(prefix, key);
    return stamp < claim.stamp || (stamp === claim.stamp && Number(position) <= (naming.positions.get(store) ?? 0));
  };
  return keysOf(
    blobs.filter(({ key, modifiedMs }) => !naming.blobs.has(key) && nowMs - modifiedMs > DAY_MS && isListWritten(key)),
  );
}
