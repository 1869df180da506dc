import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EXIT_WATCH, type WatchedEnd, watchExits } from './exits.ts';

interface Script {
  /** The age at which each run exits. A further run never does. */
  readonly exitsMs?: readonly number[];
  readonly busyUntilMs?: number;
  readonly leastMs?: number;
  readonly mayRestart?: boolean;
}

/** Watches a worker that is 3 s old, on a simulated clock. */
async function watch(script: Script): Promise<WatchedEnd & { readonly tookMs: number }> {
  const { exitsMs = [], busyUntilMs = 0, leastMs = 0, mayRestart = true } = script;
  let [nowMs, startedMs, run] = [0, -3_000, 0];
  const worker = {
    name: 'worker',
    leastMs,
    awaitsIdle: true,
    pids: () => [],
    async look() {
      const exitMs = exitsMs[run] ?? Infinity;
      return nowMs - startedMs < exitMs ? { ranMs: nowMs - startedMs, exit: null } : { ranMs: exitMs, exit: 'exited' };
    },
    async restart() {
      if (mayRestart) [startedMs, run] = [nowMs, run + 1];
      return mayRestart;
    },
  };
  const [end] = await watchExits([worker], {
    pause: async (ms) => (nowMs += ms) > 0,
    isWorking: () => nowMs - startedMs < busyUntilMs,
  });
  assert.ok(end);
  return { ...end, tookMs: nowMs };
}

test('an idle worker costs one pause', async () => {
  assert.deepEqual(await watch({}), { name: 'worker', ranMs: 3_050, tookMs: 50 });
});

test('a worker is watched while it loads, and its exit must recur', async () => {
  const { exit } = await watch({ busyUntilMs: 8_000, exitsMs: [8_200, 8_200] });
  assert.deepEqual(exit, { how: 'exited', isRepeated: true });
});

test('a worker that started before its database has no exit', async () => {
  const { exit, ranMs } = await watch({ exitsMs: [2_000] });
  assert.deepEqual([exit, ranMs >= 7_000], [undefined, true]);
});

test('a worker that is always busy is watched for a limited time', async () => {
  assert.equal((await watch({ busyUntilMs: Infinity })).ranMs, EXIT_WATCH.busyMs);
});

test('an idle worker is watched for the least time, and an exit without a second start says so', async () => {
  const { exit } = await watch({ leastMs: 10_000, exitsMs: [9_000], mayRestart: false });
  assert.deepEqual(exit, { how: 'exited', isRepeated: false });
});
