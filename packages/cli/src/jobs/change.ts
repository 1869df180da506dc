import { type ChangeJobRequest, declined } from '@idunn/client';
import { type CommonOptions, type Context, refuse, show } from '../context.ts';
import { followSaved } from '../domains/domain.ts';
import type { Environment } from '../edge/environment.ts';
import type { FollowOptions } from '../follow/follow.ts';
import { dateTimeOf } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { inFleet } from '../secrets/secret.ts';

type JobSettings = NonNullable<ChangeJobRequest['settings']>;
type ChangeOptions = CommonOptions & FollowOptions;

export interface JobAddOptions extends ChangeOptions, Pick<JobSettings, 'schedule' | 'timeZone' | 'overlap'> {
  readonly in?: string;
  readonly timeLimit?: number;
}

/** One word that only a shell understands is a shell line. Anything else is a program with its arguments. */
export function commandOf(words: readonly string[]): JobSettings['command'] {
  const [first, ...rest] = words;
  if (first === undefined) return undefined;
  return rest.length === 0 && /[^\w./@%+:,-]/.test(first) ? first : [...words];
}

/** `idunn job add TARGET JOB`. */
export const jobAdd = (
  environment: Environment,
  target: string,
  { job, words }: { readonly job: string; readonly words: readonly string[] },
  options: JobAddOptions,
): Promise<number> =>
  inFleet(environment, options, async (context) => {
    const known = await context.client.jobSettings(target);
    if (!known.ok) return refuse(environment, context.json, known.refusal);
    const { services, jobs } = known.value;
    const before = jobs.find((one) => one.job === job)?.service;
    const service = options.in ?? before ?? (services.length === 1 ? services[0] : undefined);
    if (service === undefined) {
      const choices = services.length === 0 ? '' : ` It has ${services.join(', ')}.`;
      const reason = `Say in which service of ${target} the job runs.${choices}`;
      return show(context, Promise.resolve(declined('container-unknown', reason, 'Add --in SERVICE.')), () => []);
    }
    const { schedule, timeZone, overlap, timeLimit: timeoutMs } = options;
    const settings = { service, schedule, command: commandOf(words), timeZone, overlap, timeoutMs };
    return save(context, target, { job, settings }, options);
  });

/** `idunn job remove TARGET JOB`. */
export const jobRemove = (environment: Environment, target: string, job: string, options: ChangeOptions) =>
  inFleet(environment, options, (context) => save(context, target, { job, settings: null }, options));

async function save(
  context: Context,
  target: string,
  change: { readonly job: string; readonly settings: JobSettings | null },
  options: ChangeOptions,
): Promise<number> {
  const { reason } = options;
  const saved = await context.client.changeJob(target, { ...change, ...(reason !== undefined && { reason }) });
  const shown = await show(context, Promise.resolve(saved), ({ notes, times }) => [
    ...notes.map((note) => printable(note)),
    ...(times.length === 0 ? [] : [`Next: ${times.map((time) => dateTimeOf(time)).join(', ')}`]),
    ...(times.length === 0 ? [] : [`To try it now: idunn job run ${target} ${change.job}`]),
  ]);
  if (!saved.ok || saved.value.deployment === null) return shown;
  return followSaved(context, target, saved.value.deployment, options);
}
