import { type Moment, type Refusal, refusal } from '@idunn/kernel';
import type { BatchEntry, BatchRecord } from '../../records/batch.ts';
import { flipsOf, onDuty, servedSite, type TargetRecord } from '../../records/target.ts';
import { admissionsOf } from '../checks/retention.ts';

/** The actor that cancels what is too late. */
export const SCHEDULE = 'schedule';
/** Timers are monotonic, so a step of the wall clock is noticed only by looking again. */
export const CLOCK_LOOK_MS = 10_000;

/** How long the batch may still begin handovers. Once it has begun, a wall clock that is set back adds nothing. */
function leftMs({ schedule, begunAt }: BatchRecord, now: Moment): number {
  if (schedule === undefined) return Number.POSITIVE_INFINITY;
  const counted = begunAt?.bootId === now.bootId ? begunAt.wallMs + now.monotonicMs - begunAt.monotonicMs : 0;
  return schedule.dueMs + schedule.latenessMs - Math.max(now.wallMs, counted);
}

export const isLate = (batch: BatchRecord, now: Moment): boolean => leftMs(batch, now) <= 0;

export function whyLate({ id, schedule }: BatchRecord): Refusal {
  const { dueMs = 0, latenessMs = 0 } = schedule ?? {};
  const [due, latest] = [dueMs, dueMs + latenessMs].map((ms) => new Date(ms).toISOString());
  const remedy = `Deploy the target with idunn up, or close the incident with idunn cancel ${id}.`;
  return refusal('schedule-missed', `It was due at ${due}, and its handover had not begun by ${latest}.`, { remedy });
}

export function wakeInMs(batch: BatchRecord, now: Moment): number | null {
  if (batch.schedule === undefined || batch.endedAt !== undefined || isLate(batch, now)) return null;
  return Math.min(CLOCK_LOOK_MS, batch.begunAt === undefined ? batch.schedule.dueMs - now.wallMs : leftMs(batch, now));
}

/**
 * The commit that serves and the one before it, or since when the target is down. With the second commit, a deployment
 * that was rolled back leaves a trace. A restart leaves none.
 */
export function servedCommits(record: TargetRecord | null): readonly string[] {
  const serving = record === null ? null : (onDuty(record) ?? servedSite(record));
  if (record === null || serving === null) return record?.down === undefined ? [] : [`down ${record.down.at.wallMs}`];
  return [...new Set([serving, ...admissionsOf(record), ...flipsOf(record)].map(({ revision }) => revision))].slice(
    0,
    2,
  );
}

/** Somebody has changed what serves since the entry was scheduled, and not to the entry's own commit. */
export function isSuperseded({ served, request }: BatchEntry, record: TargetRecord | null): boolean {
  if (served === undefined || request.kind !== 'up') return false;
  const now = servedCommits(record);
  return now.join() !== served.join() && now[0] !== request.ref;
}
