import { type Answer, declined, type JobRun } from '@idunn/client';
import { pause } from '@idunn/kernel';
import { type CommonOptions, type Context, openContext, refuse, show, withSuggestion } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { printJson, printLines } from '../render/print.ts';
import { endedText, renderJobs } from './render.ts';

export interface JobRunOptions extends CommonOptions {
  readonly reason?: string;
  readonly detach?: boolean;
  readonly timeout?: number;
}

const POLL_MS = 250;

/** `idunn job list TARGET`. */
export async function jobList(environment: Environment, target: string, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, style } = opened.value;
  // The daemon refuses the settings of a service whose recipe has its jobs, and to a tenant.
  const settings = opened.value.json ? null : await client.jobSettings(target);
  return show(opened.value, client.jobs(target), (value) =>
    renderJobs(value, environment.nowMs(), style, settings?.ok ? settings.value.jobs : null),
  );
}

/** `idunn job run TARGET JOB`: runs it now, and waits for its outcome. */
export async function jobRun(
  environment: Environment,
  target: string,
  job: string,
  { reason, detach = false, timeout, ...options }: JobRunOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, json } = opened.value;

  const submitted = await client.runJob({ target, job, ...(reason === undefined ? {} : { reason }) });
  if (!submitted.ok) return refuse(environment, json, withSuggestion(submitted.refusal));

  const say = (text: string): void => printLines(environment.out, json ? [] : [text]);
  say(`${job} is recorded as ${submitted.value.run}; idunn logs ${target} --process ${job} -f shows its output.`);
  const untilMs = environment.nowMs() + (timeout ?? Number.POSITIVE_INFINITY) * 1_000;
  const followed = detach ? submitted : await follow(opened.value, submitted.value, untilMs, say);
  if (!followed.ok) return refuse(environment, json, followed.refusal);

  const { result } = followed.value;
  if (json) printJson(environment, followed.value);
  if (result !== null) say(`${job} ${endedText(result)}.`);
  else if (!detach) say(`${job} has not ended; idunn job list ${target} shows how it goes on.`);
  if (result === null) return detach ? EXIT.done : EXIT.going;
  return result.outcome === 'succeeded' ? EXIT.done : EXIT.failed;
}

/** Polls until the run has ended. After a timeout, or if the target is down, returns the run without a result. */
async function follow(
  { client, environment }: Context,
  submitted: JobRun,
  untilMs: number,
  say: (text: string) => void,
): Promise<Answer<JobRun>> {
  for (let attempt = 1; ;) {
    const listed = await client.jobs(submitted.target);
    if (!listed.ok) return listed;
    const job = listed.value.jobs.find((entry) => entry.job === submitted.job);
    const lastResult = job?.recent.find(({ run }) => run === submitted.run);
    if (job?.current?.run !== submitted.run) {
      if (lastResult !== undefined) return { ok: true, value: { ...submitted, result: lastResult } };
      const reason = `${submitted.target} no longer lists the run ${submitted.run}`;
      return declined('job-unknown', reason, `idunn history ${submitted.target} shows what came of it.`);
    }

    if (lastResult !== undefined && job.current.attempt > attempt)
      say(`${submitted.job} ${endedText(lastResult)}; it is made up.`);
    attempt = job.current.attempt;
    // Stop waiting if the target is down, because no job runs until it is up again.
    if (job.nextAt === null || environment.nowMs() >= untilMs) return { ok: true, value: submitted };
    await pause(environment, POLL_MS);
  }
}
