import type { Answer, OutcomeLine, RefusalAnswer } from '@idunn/client';
import { pause } from '@idunn/kernel';
import { type Context, refuse, withSuggestion } from '../context.ts';
import { exitOfRefusal } from '../exit.ts';
import { printJson } from '../render/print.ts';
import { unmeasured } from './outcome-line.ts';

export function reject({ environment, json }: Context, target: string | null, why: RefusalAnswer): number {
  const refusal = withSuggestion(why);
  if (!json) return refuse(environment, json, refusal);
  printJson(environment, rejection(target, refusal, environment.nowMs()));
  return exitOfRefusal(refusal);
}

/**
 * A daemon that dies before it answers may have recorded the command. It is asked again under the same operation id, so
 * the next daemon takes it up or begins it, and never runs it twice (I6, I12).
 */
export async function askUntilAnswered<T>(
  { environment }: Context,
  operationId: string,
  ask: () => Promise<Answer<T>>,
): Promise<Answer<T>> {
  const first = await ask();
  if (first.ok || !isLost(first.refusal)) return first;
  const isDaemon = first.refusal.code === 'daemon-unreachable';
  const who = isDaemon ? 'daemon' : 'server';
  environment.err.write(`The ${who} disconnected before it answered; retrying for up to a minute.\n`);
  const untilMs = environment.nowMs() + ASK_AGAIN_TIMES * ASK_AGAIN_MS;
  for (let asked = 0; asked < ASK_AGAIN_TIMES && environment.nowMs() < untilMs; asked++) {
    await pause(environment, ASK_AGAIN_MS);
    const answer = await ask();
    if (answer.ok || !/^(?:daemon-unreachable$|host-)/.test(answer.refusal.code)) return answer;
  }
  const words = `the command with --operation-id ${operationId}`;
  const before = isDaemon ? 'Run idunn daemon --detach, then' : 'Once the server answers, run';
  const remedy = `${before} ${words}: it is never run twice.`;
  return { ok: false, refusal: { ...first.refusal, remedy } };
}

const ASK_AGAIN_MS = 250;
const ASK_AGAIN_TIMES = 240;

const isLost = ({ code, reason }: RefusalAnswer): boolean =>
  code === 'host-lost' || (code === 'daemon-unreachable' && reason.includes('hang up'));

/** The last line of `up --json` when nothing was begun. */
const rejection = (target: string | null, refusal: RefusalAnswer, nowMs: number): OutcomeLine =>
  unmeasured({ target, transaction: null, outcome: 'rejected', refusal }, nowMs);
