// The scheduled jobs that a binding defines. No plan holds them, so a change needs no deployment, and a rollback keeps
// them.
import { canonicalJson } from '@idunn/kernel';
import type { Binding } from '../binding/schema.ts';
import type { LaunchContract, PlannedJob } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';
import { isToml, sectionsOf, tableText, textOfSections, tomlOrEmpty, valueAt } from '../toml/index.ts';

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

/** `[compose.jobs]` as a binding writes it: each job's keys, by its name. */
export type WrittenJobs = Readonly<Record<string, object>>;

export const writtenJobsOf = (text: string): WrittenJobs =>
  JSON.parse(JSON.stringify(valueAt(tomlOrEmpty(text), ['compose', 'jobs']) ?? {}));

/** Gives a binding's text exactly these jobs. A text that has them already stays as it is. */
export function withWrittenJobs(text: string, jobs: WrittenJobs): string {
  if (canonicalJson(writtenJobsOf(text)) === canonicalJson(jobs)) return text;
  const isOfJobs = (name: string): boolean => `${name}.`.startsWith('compose.jobs.');
  const others = sectionsOf(text)
    .filter(({ name }) => !isOfJobs(name))
    .map((section) => ({
      ...section,
      entries: section.entries.filter(({ key }) => !isOfJobs([section.name, key].filter(Boolean).join('.'))),
    }));
  const tables = Object.entries(jobs).map(([name, job]) => tableText(`compose.jobs.${name}`, job));
  const edited = textOfSections(others) + tables.join('');
  // No table can be added to an inline `compose = { … }`.
  return isToml(edited) ? edited : text;
}
