import assert from 'node:assert/strict';
import { test } from 'node:test';
import { meterWith } from './copy-meter.ts';

const MIB = 1_024 ** 2;

/** The lines of a copy that has done so many further MiB at each time. */
function linesOf(totalMib: number | null, steps: readonly (readonly [atMs: number, mib: number])[]): string[] {
  const lines: string[] = [];
  let nowMs = 0;
  const meter = meterWith(
    { nowMs: () => nowMs, print: (text) => lines.push(text) },
    'packing',
    totalMib && totalMib * MIB,
  );
  for (const [atMs, mib] of steps) {
    nowMs = atMs;
    meter(mib * MIB);
  }
  return lines;
}

test('a short copy prints nothing, and a long one a line a second with the time left', () => {
  assert.deepEqual(linesOf(100, [[900, 100]]), []);
  const steps = [
    [500, 10],
    [2_000, 15],
    [2_500, 5],
    [4_000, 20],
  ] as const;
  assert.deepEqual(linesOf(100, steps), [
    'packing, 25 % of 100 MiB, about 6 s left',
    'packing, 50 % of 100 MiB, about 4 s left',
  ]);
  assert.deepEqual(linesOf(102_400, [[60_000, 1_024]]), ['packing, 1 % of 100.0 GiB, about 1 h 39 min left']);
});

test('without a total, or beyond it, no time is promised', () => {
  assert.deepEqual(
    [linesOf(null, [[1_000, 7]]), linesOf(5, [[1_000, 7]])].flat(),
    Array(2).fill('packing, 7 MiB so far'),
  );
});
