import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsAnotherPass, planFreeze } from './budget.ts';

test('passes end once one is short, or no shorter than the last', () => {
  assert.deepEqual([[150], [9_000], [9_000, 900]].map(needsAnotherPass), [true, true, true]);
  assert.deepEqual(
    [
      [900, 850],
      [900, 150],
      [9e4, 9e3, 3e3, 900, 400],
    ].map(needsAnotherPass),
    [false, false, false],
  );
});

test('only a large server that breaks the budget copies itself', () => {
  const server = (path: string, tookMs: number, readBytes = 1e9) => ({ path, tookMs, readBytes });
  assert.deepEqual(planFreeze({ tookMs: 900, servers: [server('a', 800)] }), { expectedMs: 900, selfCopying: [] });
  assert.deepEqual(planFreeze({ tookMs: 5_000, servers: [server('a', 4_000, 1e6)] }).selfCopying, []);
  assert.deepEqual(planFreeze({ tookMs: 5_000, servers: [server('a', 500), server('b', 4_200)] }), {
    expectedMs: 800,
    selfCopying: ['b'],
  });
});
