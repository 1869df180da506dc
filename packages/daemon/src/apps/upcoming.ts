import type { PlanAnswer } from '@idunn/client';
import { nextTime, type Schedule } from '@idunn/config';

const TIMES_SHOWN = 3;

type Upcoming = NonNullable<PlanAnswer['upcoming']>;

/** The next run times of each job and of the backups, so that a mistaken schedule is noticed immediately. */
export function upcoming(
  jobs: readonly { readonly id: string; readonly schedule: Schedule }[],
  backup: Schedule | null,
  nowMs: number,
): Upcoming {
  const timesOf = (schedule: Schedule, afterMs: number, count: number): string[] => {
    const atMs = count === 0 ? null : nextTime(schedule, afterMs);
    return atMs === null ? [] : [new Date(atMs).toISOString(), ...timesOf(schedule, atMs, count - 1)];
  };
  const entry = (job: string | null, schedule: Schedule): Upcoming[number] => ({
    kind: job === null ? 'backup' : 'job',
    job,
    ...schedule,
    times: timesOf(schedule, nowMs, TIMES_SHOWN),
  });
  return [...jobs.map(({ id, schedule }) => entry(id, schedule)), ...(backup === null ? [] : [entry(null, backup)])];
}
