import type { JobStatus, Jobs } from '@idunn/client';
import { ago, dateTimeOf, runEnd } from '../render/format.ts';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';

export function renderJobs({ target, jobs }: Jobs, nowMs: number, style: Style): string[] {
  if (jobs.length === 0) return [`${target} has no jobs; a recipe declares them with [[job]].`];
  const head = ['job', 'schedule', 'next', 'last'].map((word) => style.dim(word));
  const rows = jobs.map((one) => [
    style.bold(one.job),
    `${one.schedule} (${one.timeZone})`,
    nextText(one, nowMs),
    lastText(one, nowMs, style),
  ]);
  return table([head, ...rows]);
}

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
