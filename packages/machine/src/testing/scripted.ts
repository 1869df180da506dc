import type { TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { Json } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import type { CallDeps, Callee } from '../connection.ts';
import { connectedPair } from './pair.ts';

/** Answers `echo` at once. Every other call runs until the test ends it. */
export class ScriptedCallee implements Callee {
  readonly begun: (CallDeps & PromiseWithResolvers<Json> & { readonly method: string })[] = [];
  sessions = 0;
  isAttached = false;
  tell: (event: Json) => void = () => {};

  readonly answer: Callee['answer'] = ({ method, args }, deps) => {
    const call = { method, ...deps, ...Promise.withResolvers<Json>() };
    this.begun.push(call);
    if (method === 'echo') call.resolve(args);
    return call.promise;
  };

  readonly attached: Callee['attached'] = (_, tell) => {
    this.sessions += 1;
    this.isAttached = true;
    this.tell = tell;
  };

  detached(): void {
    this.isAttached = false;
  }
}

/** Lets the time pass, and every promise go on after each timer. */
export function steppedTime() {
  const time = new FakeTime();
  const due = new Set<{ readonly atMs: number }>();
  const nowMs = (): number => time.clock.monotonicMs();
  return {
    clock: time.clock,
    timers: {
      after(delayMs: number, fire: () => void): () => void {
        due.add({ atMs: nowMs() + delayMs });
        return time.after(delayMs, fire);
      },
    },
    get pending(): number {
      return time.pending;
    },
    async pass(spanMs = 0): Promise<void> {
      const untilMs = nowMs() + spanMs;
      do {
        await setImmediate();
        time.pass(Math.min(untilMs, ...[...due].map(({ atMs }) => atMs)) - nowMs());
        for (const timer of due) if (timer.atMs <= nowMs()) due.delete(timer);
      } while (nowMs() < untilMs);
      await setImmediate();
    },
  };
}

/** The agent's clock is this far ahead of the hub's. */
export const AGENT_AHEAD_MS = 5_000_000;

/** A pair in fake time. `stall` moves the clocks and fires no timer. */
export async function scriptedPair(t: TestContext) {
  const time = steppedTime();
  const callee = new ScriptedCallee();
  let stalledMs = 0;
  const clockAhead = (ms: number) => ({ ...time.clock, monotonicMs: () => time.clock.monotonicMs() + stalledMs + ms });
  const [clock, agentClock] = [clockAhead(0), clockAhead(AGENT_AHEAD_MS)];
  const pair = await connectedPair({ callee, clock, agentClock, timers: time.timers });
  t.after(() => pair.close());
  await time.pass();
  /** What has come of a call so far. */
  function ask(method: string, args: readonly Json[] = [], deps = {}): { value?: Json; error?: Error } {
    const outcome = {};
    pair.caller.call({ method, args }, deps).then(
      (value) => Object.assign(outcome, { value }),
      (error: unknown) => Object.assign(outcome, { error }),
    );
    return outcome;
  }
  const stall = (ms: number): void => void (stalledMs += ms);
  return { pair, network: pair.network, callee, clock, agentClock, time, ask, stall };
}
