// Decides which services are copied now, and which snapshots are deleted.
import type { StoredBackup } from '@idunn/client';
import { nextTime, type Schedule } from '@idunn/config';
import type { Refusal } from '@idunn/kernel';
import { isSound, upTo } from '../layout.ts';
import type { ResticSnapshot } from './repository.ts';

/** Why a repository is pruned. After a `failure` its destination may be full, and with `full` the error has said so. */
export type PruneCause = 'daily' | 'failure' | 'full';

export const causeOfPruning = (faults: readonly Refusal[]): PruneCause =>
  faults.some(({ detail }) => typeof detail === 'object' && detail !== null && 'isFull' in detail) ? 'full' : 'failure';

interface Times {
  readonly schedule: Schedule;
  readonly nowMs: number;
  readonly failedSinceMs?: number | undefined;
}

/**
 * Whether a service lacks a sound snapshot since the last scheduled time, or since uploads began to fail. `stored` are
 * this machine's backups, newest first.
 */
export function isDue(target: string, stored: readonly StoredBackup[], times: Times): boolean {
  const { schedule, nowMs, failedSinceMs = Number.NEGATIVE_INFINITY } = times;
  const last = upTo(nowMs, stored.filter(isSound)).find(
    ({ subject, snapshot }) => subject === target && snapshot !== undefined,
  );
  if (last === undefined) return true;
  const lastMs = Date.parse(last.takenAt);
  return lastMs < failedSinceMs || (nextTime(schedule, lastMs) ?? Number.POSITIVE_INFINITY) <= nowMs;
}

/**
 * The snapshots that no listed backup names: retention has dropped them, or their backup was interrupted. One goes only
 * if a newer snapshot of its subject is listed, so a wrong listing cannot empty the repository.
 */
export function toForget(snapshots: readonly ResticSnapshot[], stored: readonly StoredBackup[]): string[] {
  const listed = new Set(stored.map(({ snapshot }) => snapshot));
  const kept = snapshots.filter(({ id }) => listed.has(id));
  const isReplaced = ({ tags, time }: ResticSnapshot): boolean =>
    kept.some((newer) => newer.tags.join() === tags.join() && Date.parse(newer.time) >= Date.parse(time));
  return snapshots.filter((snapshot) => !listed.has(snapshot.id) && isReplaced(snapshot)).map(({ id }) => id);
}
