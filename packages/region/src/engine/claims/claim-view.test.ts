import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, seen, unknown } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { aClaim } from '../../decisions/testing/peers.ts';
import type { Claim } from '../../model/claim.ts';
import { MemoryBucket } from '../testing/bench.ts';
import { ClaimView } from './claim-view.ts';

const KEY = 'claims/shop';
const FIRST = aClaim('shop', 'web1', { write: 'first' });
const SECOND = aClaim('shop', 'web2', { write: 'second', stamp: 2 });

function bench(bucket = new MemoryBucket()) {
  const time = new FakeTime();
  const changes: (Claim | null)[] = [];
  const view = new ClaimView({ bucket, clock: time.clock }, 'shop', (before) => changes.push(before));
  return { bucket, time, changes, view };
}

test('a claim is unknown until the bucket answers, and ages until it changes', async () => {
  const { view, time, changes } = bench();
  assert.equal(view.claim.kind, 'unknown');
  await view.read();
  assert.deepEqual(view.claim, absent);
  await view.write(FIRST, null);
  time.pass(500);
  await view.read();
  assert.deepEqual([view.claim, view.knownForMs], [seen(FIRST), 500]);
  await view.write(SECOND, view.version);
  assert.deepEqual([changes, view.knownForMs], [[null, null, FIRST], 0]);
});

test('the loser of a race learns the claim of the winner', async () => {
  const { view, bucket } = bench();
  await bench(bucket).view.write(SECOND, null);
  assert.ok((await view.write(FIRST, null)).ok);
  assert.deepEqual(view.claim, seen(SECOND));
});

test('a write without an answer is unsure until the claim has changed', async () => {
  const { view, bucket } = bench();
  bucket.injectedFaults.set(KEY, ['late']);
  assert.equal((await view.write(FIRST, null)).ok, false);
  await view.read();
  assert.deepEqual([view.claim, view.isUnsure], [absent, true]);
  bucket.landLate();
  await view.read();
  assert.deepEqual([view.claim, view.isUnsure], [seen(FIRST), false]);
});

test('a read that a write overtook is made again', async () => {
  const { view, bucket } = bench();
  await view.write(FIRST, null);
  const [stale, answer] = [await bucket.get(KEY), Promise.withResolvers<void>()];
  test.mock.method(bucket, 'get', () => answer.promise.then(() => stale), { times: 1 });
  const reading = view.read();
  const released = { ...FIRST, write: 'released', home: null };
  await view.write(released, view.version);
  answer.resolve();
  await reading;
  assert.deepEqual(view.claim, seen(released));
});

test('earlier readings stay when the bucket goes back, forgets or is unreachable', async () => {
  const { view, bucket } = bench();
  await view.write(FIRST, null);
  const old = await bucket.get(KEY);
  await view.write(SECOND, view.version);
  for (const answer of [old, absent, unknown('away')]) {
    bucket.get = async () => answer;
    assert.equal(await view.read(), answer.kind !== 'unknown');
    assert.deepEqual(view.claim, seen(SECOND));
  }
});
