import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Claim } from '../model/claim.ts';
import { AUTO_REBALANCE_GAP, planDrain, planRebalance } from './planned-moves.ts';
import { aClaim, aPeer } from './testing/peers.ts';

const GIB = 1024 ** 3;
const TWO = [aPeer('web1'), aPeer('web2')];
const onWeb1 = (count: number, more: Parameters<typeof aClaim>[2] = {}): Claim[] =>
  Array.from({ length: count }, (_, index) => aClaim(`service-${index}`, 'web1', more));

test('a drain spreads the services; one on hold, or without room, stays', () => {
  const claims = [...onWeb1(3, { needs: { memoryBytes: 600 } }), aClaim('held', 'web1', { wanted: 'held' })];
  const targets = planDrain('web1', [...TWO, aPeer('web3')], claims).map(({ to }) => to);
  assert.deepEqual([new Set(targets.slice(0, 2)), targets.slice(2)], [new Set(['web2', 'web3']), [null, null]]);
});

test('a rebalance evens the machines out, and then has nothing to do', () => {
  const moves = planRebalance(TWO, onWeb1(5));
  assert.equal(moves.length, 2);
  const after = onWeb1(5).map((claim) =>
    moves.some(({ service }) => service === claim.service) ? aClaim(claim.service, 'web2') : claim,
  );
  assert.deepEqual(planRebalance(TWO, after), []);
});

test('services without a memory limit are spread by number, and no single one moves for a few bytes', () => {
  const peers = [
    aPeer('web1', { offer: { memoryBytes: 8 * GIB } }),
    aPeer('web2', { offer: { memoryBytes: 8.1 * GIB } }),
  ];
  assert.equal(planRebalance(peers, onWeb1(4, { needs: { memoryBytes: 0 } })).length, 2);
  assert.deepEqual(planRebalance(peers, onWeb1(1, { needs: { memoryBytes: 0 } })), []);
});

test('an automatic rebalance needs a difference of over 25 points', () => {
  assert.deepEqual(planRebalance(TWO, onWeb1(2), AUTO_REBALANCE_GAP), []);
  assert.equal(planRebalance(TWO, onWeb1(3), AUTO_REBALANCE_GAP).length, 1);
});

test('a rebalance joins no group, moves nothing unsettled, and counts the moves that were asked for', () => {
  const grouped = { needs: { group: 'shop' } };
  assert.deepEqual(planRebalance(TWO, [...onWeb1(4, grouped), aClaim('cart', 'web2', grouped)]), []);
  assert.deepEqual(planRebalance(TWO, onWeb1(4, { settled: false })), []);
  const requesting = aPeer('web1', { member: { moves: [{ service: 'service-1', stamp: 1, to: 'web2' }] } });
  assert.deepEqual(planRebalance([requesting, aPeer('web2')], onWeb1(2)), []);
});
