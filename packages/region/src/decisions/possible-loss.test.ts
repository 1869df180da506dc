import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Sending } from '../model/beat.ts';
import type { Claim } from '../model/claim.ts';
import { possibleLossOf } from './possible-loss.ts';
import { aClaim } from './testing/peers.ts';

const WHOLE: Sending = { whole: true, percent: null, positions: { db: 9 }, untilMs: 9_000, problem: null };
const FIRST: Sending = { ...WHOLE, whole: false, positions: {}, untilMs: null };
const EARLIER = { stamp: 1, positions: { db: 2 }, untilMs: 2_000 };

function lossOf(claim: Partial<Claim>, sending: Sending | null): string | number | undefined {
  const loss = possibleLossOf({ ...aClaim('shop', 'web1'), ...claim }, sending);
  return loss?.since ? Date.parse(loss.since) : loss?.kind;
}

test('the loss begins at the newest copy, and comes with its round', () => {
  const round = { everyMs: 60_000, frozenMs: 300 };
  assert.equal(lossOf({}, WHOLE), 9_000);
  assert.deepEqual(possibleLossOf(aClaim('shop', 'web1'), { ...WHOLE, round })?.round, round);
});

test('R10: during a migration the loss begins at the pinned copy, although a newer one is stored', () => {
  assert.equal(lossOf({ pinned: EARLIER }, WHOLE), 2_000);
  assert.equal(lossOf({ pinned: null }, WHOLE), 'everything');
});

test('without a copy of its own, a home falls back on the one that it started from', () => {
  const source = { how: 'released', from: 'web2', copy: EARLIER, marker: 'm', proof: null, atMs: 7 } as const;
  assert.deepEqual([lossOf({ source }, FIRST), lossOf({ source }, null)], [2_000, 2_000]);
  assert.deepEqual([lossOf({}, FIRST), lossOf({}, null)], ['everything', 'unknown']);
});

test('a service without data on its machine has nothing to lose', () => {
  assert.equal(lossOf({}, { ...WHOLE, positions: {} }), undefined);
});
