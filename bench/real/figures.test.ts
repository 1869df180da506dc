import assert from 'node:assert/strict';
import { test } from 'node:test';
import { figuresOf } from './figures.ts';

const visits = (...times: number[]) => times.map((liveMs) => ({ liveMs, longestWaitMs: 0, failed: 0 }));

test('the aim is 1.25 times the median by hand, plus one start', () => {
  const figures = figuresOf('app', [
    { of: 'by hand', line: visits(9_000, 2_000, 1_000), dependency: visits(4_000), startsMs: [500] },
    { of: 'Idunn', line: visits(3_000, 6_000), dependency: visits(2_750), startsMs: [] },
  ]);
  const ratios = figures.filter(({ unit }) => unit === 'ratio').map(({ name, of, samples }) => [name, of, samples]);
  assert.deepEqual(ratios, [
    ['app, a line: time ÷ aim', 'Idunn', [1, 2]],
    ['app, a dependency: time ÷ aim', 'Idunn', [0.5]],
  ]);
});
