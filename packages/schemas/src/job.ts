import { z } from 'zod';
import { instant } from './common.ts';

const run = { run: z.string(), attempt: z.int(), actor: z.string() };

export const jobStatus = z.object({
  job: z.string(),
  schedule: z.string(),
  timeZone: z.string(),
  /** In the past while a missed run is pending. `null` while the target is down. */
  nextAt: instant.nullable(),
  current: z.object({ ...run, state: z.enum(['waiting', 'running']), since: instant }).nullable(),
  /** The most recent finished attempts, newest first. */
  recent: z.array(
    z.object({
      ...run,
      startedAt: instant,
      durationMs: z.number().nullable(),
      outcome: z.enum(['succeeded', 'failed', 'timed-out', 'replaced', 'cut-off', 'unknown']),
      detail: z.string(),
    }),
  ),
});

export const jobs = z.object({ schema: z.literal('idunn.job-list/v1'), target: z.string(), jobs: z.array(jobStatus) });

export const jobRun = z.object({
  schema: z.literal('idunn.job-run/v1'),
  target: z.string(),
  job: z.string(),
  run: z.string(),
  /** The run's last attempt. `null` until the run has finished. */
  result: jobStatus.shape.recent.element.nullable(),
});

export type JobStatus = z.infer<typeof jobStatus>;
export type Jobs = z.infer<typeof jobs>;
export type JobRun = z.infer<typeof jobRun>;
