import type { Answer, LifeAnswer } from '@idunn/client';
import { pause, refusal } from '@idunn/kernel';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { expectOf, type PreconditionOptions } from '../program/preconditions.ts';
import { printJson, printLines } from '../render/print.ts';
import { renderChange, renderLife, renderLives, unseenLines } from './render.ts';

export interface LifeOptions extends CommonOptions, PreconditionOptions {
  readonly reason: string;
  readonly stop?: boolean;
  readonly replace?: boolean;
  readonly detach?: boolean;
  readonly timeout?: number;
}

/** How long `revoke` follows, unless `--timeout` says otherwise. */
const FOLLOW_SECONDS = 300;
/** The daemon replies as soon as the build is gone, or else after this time, so that progress can be shown. */
const LOOK_MS = 1_000;
const ASK_AGAIN_MS = 100;

async function within(environment: Environment, options: CommonOptions, run: (context: Context) => Promise<number>) {
  const opened = await openContext(environment, options);
  return opened.ok ? run(opened.value) : refuse(environment, options.json ?? false, opened.refusal);
}

/** `idunn release list`. */
export const listLives = (environment: Environment, options: CommonOptions): Promise<number> =>
  within(environment, options, (at) => show(at, at.client.lives(), (value) => renderLives(value, at.style)));

/** `idunn release show BUILD`. */
export const showLife = (environment: Environment, build: string, options: CommonOptions): Promise<number> =>
  within(environment, options, (at) => show(at, at.client.life(build), (value) => renderLife(value, at.style)));

/** `idunn release retire BUILD`. */
export const retire = (environment: Environment, build: string, options: Partial<LifeOptions>): Promise<number> =>
  within(environment, options, (at) => {
    const request = { ...expectOf(options), ...(options.reason !== undefined && { reason: options.reason }) };
    return show(at, at.client.changeLife(build, 'retire', request), renderChange);
  });

/** `idunn release admit BUILD --reason TEXT`. */
export const admit = (environment: Environment, build: string, options: LifeOptions): Promise<number> =>
  within(environment, options, async (at) => {
    const seen = await at.client.life(build);
    if (!seen.ok) return refuse(environment, at.json, seen.refusal);
    const request = { reason: options.reason, generation: seen.value.generation, ...expectOf(options) };
    const changed = at.client.changeLife(seen.value.build, 'admit', request);
    return show(at, changed, (life) => renderChange(life, at.style.isBrief));
  });

/** `idunn release revoke BUILD --reason TEXT [--stop | --replace]`. Ctrl-C ends only the watching. */
export const revoke = (environment: Environment, build: string, options: LifeOptions): Promise<number> =>
  within(environment, options, async (at) => {
    const { reason, stop = false, replace = false, detach = false, timeout = FOLLOW_SECONDS } = options;
    const untilMs = environment.nowMs() + timeout * 1_000;
    const inUse = stop ? ({ inUse: 'stop' } as const) : replace ? ({ inUse: 'replace' } as const) : {};
    const request = { reason, ...inUse, ...expectOf(options), waitMs: 0 };
    const ask = (): Promise<Answer<LifeAnswer>> => at.client.changeLife(build, 'revoke', request);
    const first = await ask();
    // The daemon may have recorded the revocation before it died. A repeat changes nothing.
    const asked = !first.ok && /hang up|^host-lost/.test(words(first.refusal)) ? await again(at, untilMs, ask) : first;
    if (!asked.ok) return refuse(environment, at.json, asked.refusal);
    const followed = detach ? asked : await follow(at, asked.value, untilMs);
    if (!followed.ok) return refuse(environment, at.json, followed.refusal);
    return report(at, { ...followed.value, changed: asked.value.changed ?? false }, detach);
  });

const words = ({ code, reason }: { readonly code: string; readonly reason: string }): string => `${code} ${reason}`;
const isGoing = ({ replacing, unseen }: LifeAnswer): boolean => replacing || unseen.length > 0;
/** Following ends when only silent machines are left, because they may stay silent for days. */
const isOnlySilence = ({ unseen }: LifeAnswer): boolean => unseen.length > 0 && unseen.every(({ silent }) => silent);

/** Retries until a daemon answers, at most until `untilMs`. */
async function again<T>({ environment }: Context, untilMs: number, ask: () => Promise<Answer<T>>): Promise<Answer<T>> {
  for (let hasWarned = false; ; hasWarned = true) {
    const answer = await ask();
    if (answer.ok || !/^(?:daemon-unreachable$|host-)/.test(answer.refusal.code)) return answer;
    const remedy = 'The next daemon finishes what was recorded. Run this command again to see that.';
    if (environment.nowMs() >= untilMs) return { ok: false, refusal: { ...answer.refusal, remedy } };
    if (!hasWarned) environment.err.write('The daemon does not answer; waiting for the next one.\n');
    await pause(environment, ASK_AGAIN_MS);
  }
}

async function follow(at: Context, first: LifeAnswer, untilMs: number): Promise<Answer<LifeAnswer>> {
  const { environment, client } = at;
  let [life, told] = [first, [] as readonly string[]];
  while (isGoing(life) && !isOnlySilence(life) && environment.nowMs() < untilMs) {
    const lines = unseenLines(life);
    const fresh = lines.filter((line) => !told.includes(line));
    if (!at.json) printLines(environment.err, fresh);
    told = lines;
    const next = await again(at, untilMs, () => client.life(first.build, LOOK_MS));
    if (!next.ok) return next;
    life = next.value;
  }
  return { ok: true, value: life };
}

function report({ environment, json }: Context, life: LifeAnswer, detach: boolean): number {
  if (json) printJson(environment, life);
  else if (life.failure !== null) refuse(environment, false, life.failure);
  else printLines(environment.out, renderChange(life));
  if (!isGoing(life)) return life.state === 'revoked' ? EXIT.done : EXIT.aborted;
  if (detach) return EXIT.done;
  const reason = ['The build is not yet seen to be gone.', ...unseenLines(life)].join(' ');
  if (!json) refuse(environment, false, refusal('release-still-running', reason));
  return EXIT.going;
}
