import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CutTimer } from './cut-timer.ts';

function cutOf(settled: { stamp: number; arrivalMs: number | null }, { seesTake = true } = {}) {
  const timer = new CutTimer(1, 1_000);
  assert.equal(timer.read({ stamp: 1, settled: true, arrivalMs: 5 }, 1_050), null);
  if (seesTake) assert.equal(timer.read({ stamp: 2, settled: false, arrivalMs: 5 }, 1_100), null);
  return timer.read({ settled: true, ...settled }, 2_000);
}

test('a cut ends with the admission, however late the old home reads of it', () => {
  assert.equal(cutOf({ stamp: 2, arrivalMs: 300 }), 400);
});

test('a cut lasts until it is read where the new home cannot say, or the service went further', () => {
  assert.equal(cutOf({ stamp: 2, arrivalMs: null }), 1_000);
  assert.equal(cutOf({ stamp: 3, arrivalMs: 300 }), 1_000);
  assert.equal(cutOf({ stamp: 2, arrivalMs: 300 }, { seesTake: false }), 1_000);
});
