import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Outcome, ok, refused } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { notAttached } from '../machines/refusals.ts';
import { outlastSilence } from './silence.ts';

const HOUR_MS = 3_600_000;

/** Each attempt takes its time and then meets a silence. The one after the last succeeds. */
async function succeeds(attemptsMs: readonly number[], isForEachSilence: boolean, areAttached = true) {
  const [time, left] = [new FakeTime(), [...attemptsMs]];
  async function attempt(): Promise<Outcome<null>> {
    const tookMs = left.shift();
    time.pass(tookMs ?? 0);
    return tookMs === undefined ? ok(null) : refused(notAttached('raven'));
  }
  const outcome = await outlastSilence(attempt, {
    clock: time.clock,
    timers: time,
    signal: new AbortController().signal,
    limitMs: 120_000,
    isForEachSilence,
    areAttached: () => areAttached,
    isGone: () => false,
    onSilence: () => queueMicrotask(() => time.pass(1_000)),
  });
  return outcome.ok;
}

test('data that goes ahead for hours outlasts any number of short silences', async () => {
  assert.equal(await succeeds([HOUR_MS, 0, HOUR_MS, 0, HOUR_MS], true), true);
});

test('one long silence ends the wait, however slowly the attempts fail', async () => {
  assert.equal(await succeeds(Array<number>(200).fill(0), true), false);
  assert.equal(await succeeds(Array<number>(10).fill(30_000), true, false), false);
});

test('while visitors wait, the limit counts from the first silence', async () => {
  assert.equal(await succeeds([0, 60_000], false), true);
  assert.equal(await succeeds([0, 60_000, 60_000], false), false);
});
