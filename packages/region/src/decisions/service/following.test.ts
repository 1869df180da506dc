import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aMemory, evidence, failed, gist } from '../testing/evidence.ts';
import { aClaim } from '../testing/peers.ts';
import { decideFollowing, paceOf } from './following.ts';

const claim = aClaim('shop', 'b', { next: 'a' });
const following = { stamp: 1, pace: 'close', state: 'current', problem: null } as const;

test('the next home prepares, then follows closely, then rests', () => {
  assert.equal(gist(decideFollowing(evidence(claim, { memory: aMemory({ prepared: null }) }), claim)), 'prepare');
  assert.deepEqual(decideFollowing(evidence(claim), claim), { kind: 'follow', stamp: 1, pace: 'close' });
  assert.equal(gist(decideFollowing(evidence(claim, { following }), claim)), 'idle');
});

test('a refused action is repeated although all is in place, or the member would stay unable for ever', () => {
  for (const kind of ['prepare', 'follow'] as const) {
    assert.equal(gist(decideFollowing(evidence(claim, { following, memory: aMemory(failed(kind)) }), claim)), kind);
  }
});

test('a copy that nobody needs is dropped, but not while the bucket is away', () => {
  const cold = aClaim('shop', 'b', { needs: { warmCopies: 0 } });
  assert.equal(paceOf(evidence(cold), aClaim('shop', 'b')), 'warm');
  assert.equal(gist(decideFollowing(evidence(cold, { following }), cold)), 'halt');
  assert.equal(gist(decideFollowing(evidence(cold, { following, isBucketQuick: false }), cold)), 'idle');
});

test('a close copy slows down when another has taken the service, which may never settle', () => {
  const taken = aClaim('shop', 'b', { stamp: 2, settled: false });
  assert.deepEqual(decideFollowing(evidence(taken, { following }), taken), { kind: 'follow', stamp: 1, pace: 'warm' });
  assert.equal(gist(decideFollowing(evidence(taken, { following: { ...following, pace: 'warm' } }), taken)), 'idle');
});
