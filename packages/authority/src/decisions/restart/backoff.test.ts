import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restartDelayMs } from './backoff.ts';

const delays = (settings: object, streaks: readonly number[]): number[] =>
  streaks.map((streak) => restartDelayMs({ failedAfterMs: null, ...settings }, streak));

test('F29: two restarts are immediate, and then the delay doubles to five minutes', () => {
  assert.deepEqual(delays({}, [0, 1, 2, 3, 4, 8, 5_000]), [0, 0, 5_000, 10_000, 20_000, 300_000, 300_000]);
});

test('the binding sets the immediate restarts, the first delay and the longest', () => {
  const settings = { immediateRestarts: 1, backoffMs: 100, maxBackoffMs: 300 };
  assert.deepEqual(delays(settings, [0, 1, 2, 3, 4]), [0, 100, 200, 300, 300]);
});

test('a setting wins over the other one’s default', () => {
  assert.deepEqual(delays({ backoffMs: 600_000 }, [2, 3]), [600_000, 600_000]);
  assert.deepEqual(delays({ maxBackoffMs: 1_000 }, [2, 3]), [1_000, 1_000]);
});
