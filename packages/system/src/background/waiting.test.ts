import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ok, refusal, refused } from '@idunn/kernel';
import { queued, workTimers } from '@idunn/kernel/helper';
import { FakeTime } from '@idunn/kernel/testing';
import { createBackground } from './background.ts';
import { CpuFloor } from './cpu-floor.ts';

const LIMIT_MS = 60_000;
const STEP_MS = 250;

/** Runs work that never ends by itself, until its time limit. It gets this many cores, and sleeps at `null`. */
async function runToLimit(cores: number | null, queuedMs = 0) {
  const timers = new FakeTime();
  let [tookMs, reportedMs, reports] = [0, 0, 0];
  const inBackground = createBackground({
    timers,
    clock: timers.clock,
    gaugesOf: () => [],
    freeCaches: async () => {},
    sample: () => ({ usedMs: tookMs * (cores ?? 0), isRunnable: cores !== null }),
  });
  const work = async () => {
    const limit = new AbortController();
    workTimers(timers).after(LIMIT_MS, () => limit.abort());
    const start = queued(() => {});
    while (!limit.signal.aborted) {
      if (tookMs === queuedMs) start();
      if (tookMs > 20 * LIMIT_MS) return ok(null);
      tookMs += STEP_MS;
      timers.pass(STEP_MS);
      await turn();
    }
    return refused(refusal('step-timed-out', 'Too late.'));
  };
  const outcome = await inBackground('build', new AbortController().signal, work, {
    progress({ text, waitedMs = 0 }) {
      reportedMs += waitedMs;
      if (text !== '') reports += 1;
    },
  });
  assert.ok(!outcome.ok, 'the work was never ended');
  return { limits: Math.round((10 * tookMs) / LIMIT_MS) / 10, reportedMs, reports, remedy: outcome.refusal.remedy };
}

test('work that hangs or spins ends at its limit', async () => {
  for (const cores of [null, 1, 4]) assert.partialDeepStrictEqual(await runToLimit(cores), { limits: 1, reports: 0 });
});

test('waiting for CPU does not count, the engine hears of it, and the operator gets few lines', async () => {
  const { limits, reportedMs, reports } = await runToLimit(1 / 4);
  assert.equal(limits, 4);
  assert.ok(reportedMs > 3 * LIMIT_MS - 3_000 && reportedMs <= 3 * LIMIT_MS, `${reportedMs}`);
  assert.ok(reports < 10);
});

test('waiting for its turn does not count', async () => {
  assert.equal((await runToLimit(null, 2 * LIMIT_MS)).limits, 3);
});

test('work that gets no CPU ends at ten times its limit, and the load is named', async () => {
  const { limits, remedy } = await runToLimit(0);
  assert.equal(limits, 10);
  assert.match(remedy, /The machine was busy: this work waited for 600 of its 600 s/);
});

test('starved work rises until it has a quarter of a core, never above a service, and yields again', () => {
  const [floor, total] = [new CpuFloor(10), { usedMs: 0, waitedMs: 0 }];
  const niceAfter = (seconds: number, busyServices: number): number => {
    for (let second = 0; second < seconds; second += 1) {
      const usedMs = Math.round(1_000 / (1 + busyServices * 1.25 ** floor.nice));
      total.usedMs += usedMs;
      total.waitedMs += 1_000 - usedMs;
      floor.adjust(total);
    }
    return floor.nice;
  };
  assert.deepEqual([niceAfter(9, 1), niceAfter(20, 1), niceAfter(20, 8), niceAfter(5, 0)], [10, 4, 0, 10]);
});
