// A service that sleeps arrives without a start. Its wake is then an ordinary arrival.

import type { Moment } from '@idunn/kernel';
import type { JobProgress, JobState } from '../../records/jobs.ts';
import type { ArriveRequest } from '../../records/move.ts';
import { deployableOf } from '../../records/replica.ts';
import { onDuty, type SleepingArrival, type TargetRecord } from '../../records/target.ts';
import { handledElsewhereMs, newJobState, progressOf, type ScheduledJob } from '../jobs/jobs.ts';

export type SleepingArrivalRequest = Omit<ArriveRequest, 'kind' | 'withinMs'>;

/** The record of a target that has arrived asleep, or `null` if something of the target runs or is about to. */
export function withSleepingArrival(
  target: TargetRecord,
  { subject, stamp, dataUntilMs, jobs }: SleepingArrivalRequest,
  ownJobs: readonly JobState[],
  now: Moment,
): TargetRecord | null {
  const isAtWork = target.restart !== null || target.queue.length + target.draining.length > 0;
  if (onDuty(target) !== null || isAtWork) return null;
  const asleep: SleepingArrival = {
    id: `asleep-${stamp}-${Math.round(now.wallMs)}`,
    stamp,
    ...(dataUntilMs !== undefined && { dataUntilMs }),
    jobs: furthest(progressOf(ownJobs), jobs ?? {}),
  };
  return { ...target, down: { last: deployableOf(subject), actor: 'region', tenant: 'local', at: now, asleep } };
}

/** This machine's own progress is the newer one if the service stays here after a move that failed. */
function furthest(own: JobProgress, arrived: JobProgress): JobProgress {
  const ahead = Object.entries(own).filter(([job, one]) => one.handledUntilMs > (arrived[job]?.handledUntilMs ?? 0));
  return { ...arrived, ...Object.fromEntries(ahead) };
}

/** The jobs of a target that has arrived asleep, as they will be after its wake. They say when that is due. */
export function jobsWhileAsleep(
  { dataUntilMs, jobs: jobsElsewhere }: SleepingArrival,
  jobs: readonly ScheduledJob[],
  nowMs: number,
): readonly JobState[] {
  return jobs.map((job) => {
    const handledUntilMs = handledElsewhereMs({ dataUntilMs, jobsElsewhere }, job);
    return newJobState(job, handledUntilMs ?? jobsElsewhere[job.id]?.handledUntilMs ?? nowMs);
  });
}

/** Whether the wake of a target that arrived asleep was tried, and is not being tried now. */
export const hasFailedToWake = ({ arrival, down, move }: TargetRecord): boolean =>
  arrival !== undefined && down !== undefined && arrival.at.wallMs >= down.at.wallMs && move === undefined;
