import assert from 'node:assert/strict';
import { test } from 'node:test';
import { atHome, RELEASE } from '../testing/evidence.ts';
import { aClaim, aPeer } from '../testing/peers.ts';
import { isFlushShort, mayRelease, nameNext } from './next.ts';

const claim = aClaim('shop', 'a');
const draining = aPeer('a', { member: { wanted: 'draining' } });

test('a drain names a next home for two services at a time, and its end takes the name back', () => {
  const peers = [draining, aPeer('b')];
  const claims = ['wiki', 'forum'].map((service) => aClaim(service, 'a', { next: 'b' }));
  assert.deepEqual(nameNext(atHome(claim, { peers }), claim), { next: 'b' });
  assert.equal(nameNext(atHome(claim, { peers, claims }), claim), null);
  assert.equal(nameNext(atHome(claim, { peers }), { ...claim, wanted: 'held' }), null);
  assert.deepEqual(nameNext(atHome(claim), { ...claim, next: 'b' }), { next: null });
});

test('a next home that cannot take the service is replaced by another', () => {
  const copies = [{ service: 'shop', stamp: 1, state: 'unable', release: RELEASE, problem: 'No room.' }] as const;
  const peers = [draining, aPeer('b', { beat: { copies } }), aPeer('c')];
  assert.deepEqual(nameNext(atHome(claim, { peers }), { ...claim, next: 'b' }), { next: 'c', avoid: ['b'] });
});

test('no release begins with a slow bucket, a copy that lags, or after a flush that failed', () => {
  assert.ok(mayRelease(atHome(claim)) && isFlushShort(atHome(claim)));
  assert.ok(!isFlushShort(atHome(claim, { wallMs: 200_000 })));
  for (const more of [{ isBucketQuick: false }, { sending: null }, { resting: ['finish'] }] as const) {
    assert.ok(!mayRelease(atHome(claim, more)), JSON.stringify(more));
  }
});
