// The scheduled jobs that a binding defines. No plan holds them, so a change needs no deployment, and a rollback keeps
// them.
import type { Binding } from '../binding/schema.ts';
import type { LaunchContract, PlannedJob } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';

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
