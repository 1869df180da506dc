import { z } from 'zod';
import { reasonShape } from './command.ts';
import { instant } from './common.ts';
import { routeChange } from './domains.ts';

const run = { run: z.string(), attempt: z.int(), actor: z.string() };

export const jobStatus = z.object({
  job: z.string(),
  schedule: z.string(),
  timeZone: z.string(),
  /**
   * When the job runs next. The time lies in the past while a missed run is pending. `null` while the target is down.
   */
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

const settings = {
  /** The service of the compose file in which the job runs. */
  service: z.string().max(128),
  schedule: z.string().max(256),
  /** A shell line, or a program with its arguments. Without it, the service's own command runs in a new container. */
  command: z.union([z.string(), z.array(z.string())]).optional(),
  timeZone: z.string().max(64),
  overlap: z.enum(['skip', 'queue', 'replace']),
  timeoutMs: z.int(),
};

/** The jobs that a binding defines. */
export const jobSettingsList = z.object({
  schema: z.literal('idunn.job-settings/v1'),
  target: z.string(),
  jobs: z.array(z.object({ job: z.string(), ...settings })),
  /** The services of the live release. Empty while none is live. */
  services: z.array(z.string()),
  /** Why the dashboard cannot add or change a job. */
  lockedOnPage: z.string().nullable(),
});

export const changeJobRequest = z.strictObject({
  job: z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/, 'a job’s name has up to 63 characters: a-z, 0-9 and -'),
  /** Replaces all settings of the job. `null` removes it. */
  settings: z.strictObject(settings).partial({ timeZone: true, overlap: true, timeoutMs: true }).nullable(),
  ...reasonShape,
});

export const jobChange = z.object({
  schema: z.literal('idunn.job-change/v1'),
  target: z.string(),
  job: z.string(),
  notes: z.array(z.string()),
  /** The job's next three times. */
  times: z.array(instant),
  /** Set only if the live release lacks the job's service, as one of another profile. */
  deployment: routeChange.shape.deployment,
});

export type JobSettingsList = z.infer<typeof jobSettingsList>;
export type ChangeJobRequest = z.infer<typeof changeJobRequest>;
export type JobChange = z.infer<typeof jobChange>;
export type JobStatus = z.infer<typeof jobStatus>;
export type Jobs = z.infer<typeof jobs>;
export type JobRun = z.infer<typeof jobRun>;
