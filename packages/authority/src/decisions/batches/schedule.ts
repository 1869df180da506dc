import { type Moment, type Refusal, refusal } from '@idunn/kernel';
import type { BatchEntry, BatchRecord } from '../../records/batch.ts';
import { flipsOf, onDuty, servedSite, type TargetRecord } from '../../records/target.ts';
import { admissionsOf } from '../checks/retention.ts';

/** The actor recorded when a scheduled deployment is cancelled for being late. */
export const SCHEDULE = 'schedule';
/** Interval for polling the wall clock. Timers are monotonic, so only polling notices a clock jump. */
export const CLOCK_LOOK_MS = 10_000;

/**
 * Time left for the batch to begin handovers. After the batch has begun, setting the wall clock back does not extend
 * it.
 */
function leftMs({ schedule, begunAt }: BatchRecord, now: Moment): number {
  if (schedule === undefined) return Number.POSITIVE_INFINITY;
  const projectedWallMs = begunAt?.bootId === now.bootId ? begunAt.wallMs + now.monotonicMs - begunAt.monotonicMs : 0;
  return schedule.dueMs + schedule.latenessMs - Math.max(now.wallMs, projectedWallMs);
}

export const isLate = (batch: BatchRecord, now: Moment): boolean => leftMs(batch, now) <= 0;

export function whyLate({ id, schedule }: BatchRecord): Refusal {
  const { dueMs = 0, latenessMs = 0 } = schedule ?? {};
  const [due, latest] = [dueMs, dueMs + latenessMs].map((ms) => new Date(ms).toISOString());
  const remedy = `Deploy the service with idunn up, or close the incident with idunn cancel ${id}.`;
  return refusal('schedule-missed', `It was due at ${due}, and its switch had not begun by ${latest}.`, { remedy });
}

export function wakeInMs(batch: BatchRecord, now: Moment): number | null {
  if (batch.schedule === undefined || batch.endedAt !== undefined || isLate(batch, now)) return null;
  return Math.min(CLOCK_LOOK_MS, batch.begunAt === undefined ? batch.schedule.dueMs - now.wallMs : leftMs(batch, now));
}

/**
 * The serving commit and the previous one, or the time at which the target went down. The previous commit reveals a
 * deployment that was rolled back. A restart does not change the result.
 */
export function servedCommits(record: TargetRecord | null): readonly string[] {
  const serving = record === null ? null : (onDuty(record) ?? servedSite(record));
  if (record === null || serving === null) return record?.down === undefined ? [] : [`down ${record.down.at.wallMs}`];
  return [...new Set([serving, ...admissionsOf(record), ...flipsOf(record)].map(({ revision }) => revision))].slice(
    0,
    2,
  );
}

/** True if the serving commit has changed since the entry was scheduled, to a commit other than the entry's. */
export function isSuperseded({ served, request }: BatchEntry, record: TargetRecord | null): boolean {
  if (served === undefined || request.kind !== 'up') return false;
  const servedNow = servedCommits(record);
  return servedNow.join() !== served.join() && servedNow[0] !== request.ref;
}
