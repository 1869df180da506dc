import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SeenMember } from '../../ports/roster.ts';
import { aLocal, aTenure, atHome, claimOf, gist, RELEASE } from '../testing/evidence.ts';
import { aClaim, aPeer } from '../testing/peers.ts';
import { decideServing } from './serving.ts';

const [CLAIM, NAMED] = [aClaim('shop', 'a'), aClaim('shop', 'a', { next: 'b' })];
const DRAINED = aPeer('a', { member: { wanted: 'draining' } });
const READY = aPeer('b', {
  beat: { copies: [{ service: 'shop', stamp: 1, state: 'ready', release: RELEASE, problem: null }] },
});

const decide = (peers: readonly SeenMember[], claim = NAMED) =>
  decideServing(
    atHome(claim, { peers, local: aLocal({ busy: true, isFrozen: true }) }),
    aTenure('serving', claim),
    claim,
  );

test('a drain cancels a frozen deployment, but only once the next home is ready', () => {
  assert.equal(claimOf(decide([DRAINED, aPeer('b')], CLAIM))?.next, 'b');
  assert.equal(gist(decide([DRAINED, aPeer('b')])), 'idle');
  assert.equal(gist(decide([DRAINED], CLAIM)), 'idle');
  assert.equal(gist(decide([DRAINED, READY])), 'cancel-for-drain');
  assert.equal(claimOf(decide([aPeer('a'), READY]))?.next, null);
});

test('a move and the drain of a spare machine wait, unless the provider takes that machine away', () => {
  const moving = aPeer('a', { member: { moves: [{ service: 'shop', stamp: 1, to: 'b' }] } });
  const spare = aPeer('a', { member: { wanted: 'draining', isSpare: true } });
  for (const home of [moving, spare]) assert.equal(gist(decide([home, READY])), 'idle');
  assert.equal(
    gist(decide([{ ...spare, doubt: { kind: 'leaving', because: 'is leaving' } }, READY])),
    'cancel-for-drain',
  );
});
