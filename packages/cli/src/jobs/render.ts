import type { JobSettingsList, JobStatus, Jobs } from '@idunn/client';
import { shellLine } from '@idunn/install/shell';
import { ago, dateTimeOf, runEnd } from '../render/format.ts';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';

type BoundJobs = JobSettingsList['jobs'];

/** `bound` has the settings of the jobs, if the service's binding defines them. */
export function renderJobs({ target, jobs }: Jobs, nowMs: number, style: Style, bound: BoundJobs | null = null) {
  if (jobs.length === 0 && bound === null) return [`${target} has no jobs; a recipe declares them with [[job]].`];
  if (jobs.length === 0) {
    const command = `idunn job add ${target} NAME --schedule CRON --in CONTAINER -- COMMAND`;
    return [`${target} has no jobs. To add one: ${command}`];
  }
  const head = ['job', 'schedule', 'next', 'last', ...(bound ? ['runs'] : [])].map((word) => style.dim(word));
  const rows = jobs.map((one) => [
    style.bold(one.job),
    `${one.schedule} (${one.timeZone})`,
    nextText(one, nowMs),
    lastText(one, nowMs, style),
    ...(bound ?? []).filter(({ job }) => job === one.job).map(commandText),
  ]);
  return table([head, ...rows]);
}

const commandText = ({ service, command = 'its own command' }: BoundJobs[number]): string =>
  printable(`in ${service}: ${typeof command === 'string' ? command : shellLine(command)}`);

/** One line of a target's status. */
export const jobLine = (job: JobStatus, nowMs: number, style: Style): string =>
  `job     ${job.job}: ${lastText(job, nowMs, style)}; ${job.current === null ? 'next ' : ''}${nextText(job, nowMs)}`;

export const endedText = (run: Parameters<typeof runEnd>[0]): string => printable(runEnd(run));

/** Whether the job's last run failed. */
export const hasFailed = ({ recent: [last] }: JobStatus): boolean =>
  last?.outcome === 'failed' || last?.outcome === 'timed-out';

function lastText(job: JobStatus, nowMs: number, style: Style): string {
  const [last] = job.recent;
  if (last === undefined) return 'no run has ended yet';
  const text = `${endedText(last)}, started ${ago(last.startedAt, nowMs)}`;
  return hasFailed(job) ? style.bad(text) : text;
}

function nextText({ current, nextAt }: JobStatus, nowMs: number): string {
  if (current !== null) {
    const attempt = current.attempt === 1 ? '' : `, attempt ${current.attempt}`;
    return `${current.state} since ${ago(current.since, nowMs)}${attempt}`;
  }
  return nextAt === null ? 'after idunn up' : dateTimeOf(nextAt);
}
