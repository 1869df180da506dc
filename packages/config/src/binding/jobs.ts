// The scheduled jobs that a binding defines. No plan holds them, so a change needs no deployment, and a rollback keeps
// them.
import { z } from 'zod';
import { id, jobTiming } from '../document/fields.ts';
import type { LaunchContract, PlannedJob } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';
import type { Binding } from './schema.ts';

const JOB_LIMIT = 64;
const WORD_LIMIT = 256;
/** `idunn logs` has these names for logs of its own. */
const RESERVED = ['main', 'build', 'rehearsal'];

const word = z
  .string()
  .max(16_384)
  .refine((text) => !text.includes('\0'), 'a text without a null character');
const command = z.union(
  [word.regex(/\S/, 'a shell line'), z.array(word).min(1).max(WORD_LIMIT)],
  'a shell line, or a list of a program and its arguments',
);
const jobName = id.refine((name) => !RESERVED.includes(name), `another name than ${RESERVED.join(', ')}`);

/** `[compose.jobs]`, given the schema of a service's name. */
export const jobsTable = (service: z.ZodString) =>
  z
    .record(jobName, z.strictObject({ service, command: command.optional(), ...jobTiming }))
    .refine((jobs) => Object.keys(jobs).length <= JOB_LIMIT, `at most ${JOB_LIMIT} jobs`);

export interface BoundJob extends Omit<PlannedJob, 'program'> {
  /** What the job runs in. With empty `args`, it runs that process type's own command. */
  readonly processType: string;
}

/** What a job of the binding can run in, while this launch is live. */
export function servicesForJobs(launch: LaunchContract): readonly string[] {
  const { services = [], jobServices = [] } = projectOf(launch) ?? {};
  return [...services.map(({ name }) => name), ...jobServices];
}

/** The jobs that a binding runs. `undefined` for a kind of service whose recipe defines them. */
export function boundJobsOf({ compose, workload }: Binding): readonly BoundJob[] | undefined {
  if (compose === undefined) return undefined;
  return Object.entries(workload.workers === false ? {} : (compose.jobs ?? {})).map(([name, job]) => {
    const argv = typeof job.command === 'string' ? ['sh', '-c', job.command] : (job.command ?? []);
    return {
      id: name,
      processType: job.service,
      args: argv.map((literal) => ({ literal })),
      schedule: { cron: job.schedule, timeZone: job.time_zone },
      overlap: job.overlap,
      timeoutMs: job.timeout_ms,
    };
  });
}
