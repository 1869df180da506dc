// The `idunn release` commands that show or change a build's "life": whether it is admitted, retired or revoked.
import type { Answer, LifeAnswer } from '@idunn/client';
import { pause, refusal } from '@idunn/kernel';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { expectOf, type PreconditionOptions } from '../program/preconditions.ts';
import { printJson, printLines } from '../render/print.ts';
import { renderBuildStatus, renderChange, renderLives, unseenLines } from './render.ts';

export interface BuildStatusOptions extends CommonOptions, PreconditionOptions {
  readonly reason: string;
  readonly stop?: boolean;
  readonly replace?: boolean;
  readonly detach?: boolean;
  readonly timeout?: number;
}

/** How long `revoke` follows, unless `--timeout` says otherwise. */
const FOLLOW_SECONDS = 300;
/** The daemon replies as soon as the build is gone, or else after this time, so that progress can be shown. */
const LONG_POLL_MS = 1_000;
const ASK_AGAIN_MS = 100;

async function withContext(
  environment: Environment,
  options: CommonOptions,
  run: (context: Context) => Promise<number>,
) {
  const opened = await openContext(environment, options);
  return opened.ok ? run(opened.value) : refuse(environment, options.json ?? false, opened.refusal);
}

/** `idunn release list`. */
export const listBuilds = (environment: Environment, options: CommonOptions): Promise<number> =>
  withContext(environment, options, (context) =>
    show(context, context.client.lives(), (value) => renderLives(value, context.style)),
  );

/** `idunn release show BUILD`. */
export const showBuild = (environment: Environment, build: string, options: CommonOptions): Promise<number> =>
  withContext(environment, options, (context) =>
    show(context, context.client.life(build), (value) => renderBuildStatus(value, context.style)),
  );

/** `idunn release retire BUILD`. */
export const retire = (
  environment: Environment,
  build: string,
  options: Partial<BuildStatusOptions>,
): Promise<number> =>
  withContext(environment, options, (context) => {
    const request = { ...expectOf(options), ...(options.reason !== undefined && { reason: options.reason }) };
    return show(context, context.client.changeLife(build, 'retire', request), renderChange);
  });

/** `idunn release admit BUILD --reason TEXT`. */
export const admit = (environment: Environment, build: string, options: BuildStatusOptions): Promise<number> =>
  withContext(environment, options, async (context) => {
    const current = await context.client.life(build);
    if (!current.ok) return refuse(environment, context.json, current.refusal);
    const request = { reason: options.reason, generation: current.value.generation, ...expectOf(options) };
    const changed = context.client.changeLife(current.value.build, 'admit', request);
    return show(context, changed, (status) => renderChange(status, context.style.isBrief));
  });

/** `idunn release revoke BUILD --reason TEXT [--stop | --replace]`. Ctrl-C ends only the watching. */
export const revoke = (environment: Environment, build: string, options: BuildStatusOptions): Promise<number> =>
  withContext(environment, options, async (context) => {
    const { reason, stop = false, replace = false, detach = false, timeout = FOLLOW_SECONDS } = options;
    const untilMs = environment.nowMs() + timeout * 1_000;
    const inUse = stop ? ({ inUse: 'stop' } as const) : replace ? ({ inUse: 'replace' } as const) : {};
    const request = { reason, ...inUse, ...expectOf(options), waitMs: 0 };
    const ask = (): Promise<Answer<LifeAnswer>> => context.client.changeLife(build, 'revoke', request);

    const first = await ask();
    // If the connection broke, the daemon may or may not have recorded the revocation. Repeating it is harmless.
    const revoked =
      !first.ok && /hang up|^host-lost/.test(refusalText(first.refusal))
        ? await retryUntilAnswered(context, untilMs, ask)
        : first;
    if (!revoked.ok) return refuse(environment, context.json, revoked.refusal);

    const followed = detach ? revoked : await follow(context, revoked.value, untilMs);
    if (!followed.ok) return refuse(environment, context.json, followed.refusal);
    return report(context, { ...followed.value, changed: revoked.value.changed ?? false }, detach);
  });

const refusalText = ({ code, reason }: { readonly code: string; readonly reason: string }): string =>
  `${code} ${reason}`;
const isUnfinished = ({ replacing, unseen }: LifeAnswer): boolean => replacing || unseen.length > 0;
/** Following ends when only silent machines are left, because they may stay silent for days. */
const awaitsOnlySilentMachines = ({ unseen }: LifeAnswer): boolean =>
  unseen.length > 0 && unseen.every(({ silent }) => silent);

/** Retries until a daemon answers, at most until `untilMs`. */
async function retryUntilAnswered<T>(
  { environment }: Context,
  untilMs: number,
  ask: () => Promise<Answer<T>>,
): Promise<Answer<T>> {
  for (let hasWarned = false; ; hasWarned = true) {
    const answer = await ask();
    if (answer.ok || !/^(?:daemon-unreachable$|host-)/.test(answer.refusal.code)) return answer;
    const remedy = 'The next daemon finishes what was recorded. Run this command again to see that.';
    if (environment.nowMs() >= untilMs) return { ok: false, refusal: { ...answer.refusal, remedy } };
    if (!hasWarned) environment.err.write('The daemon does not answer; waiting for the next one.\n');
    await pause(environment, ASK_AGAIN_MS);
  }
}

async function follow(context: Context, first: LifeAnswer, untilMs: number): Promise<Answer<LifeAnswer>> {
  const { environment, client } = context;
  let [status, printedLines] = [first, [] as readonly string[]];
  while (isUnfinished(status) && !awaitsOnlySilentMachines(status) && environment.nowMs() < untilMs) {
    const lines = unseenLines(status);
    const newLines = lines.filter((line) => !printedLines.includes(line));
    if (!context.json) printLines(environment.err, newLines);
    printedLines = lines;
    const next = await retryUntilAnswered(context, untilMs, () => client.life(first.build, LONG_POLL_MS));
    if (!next.ok) return next;
    status = next.value;
  }
  return { ok: true, value: status };
}

function report({ environment, json }: Context, status: LifeAnswer, detach: boolean): number {
  if (json) printJson(environment, status);
  else if (status.failure !== null) refuse(environment, false, status.failure);
  else printLines(environment.out, renderChange(status));
  if (!isUnfinished(status)) return status.state === 'revoked' ? EXIT.done : EXIT.aborted;
  if (detach) return EXIT.done;
  const reason = ['The build is not yet seen to be gone.', ...unseenLines(status)].join(' ');
  if (!json) refuse(environment, false, refusal('release-still-running', reason));
  return EXIT.going;
}
