import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import { aMemory, aTenure, failed, RELEASE } from '../testing/evidence.ts';
import { aClaim } from '../testing/peers.ts';
import { afterFailure, afterSuccess, forNewStamp, restMs } from './memory.ts';

const why = refusal('bucket-unreachable', 'It was refused.');

test('failures are counted in a row, and a success forgets them', () => {
  const twice = afterFailure(aMemory(failed('leave')), { kind: 'leave' }, why);
  assert.equal(twice.failed.leave?.count, 2);
  assert.deepEqual(afterSuccess(twice, { kind: 'leave' }, {}), aMemory({ done: { left: true } }));
});

test('completed actions belong to one phase, and only packages outlast a stamp', () => {
  const left = aMemory({ done: { left: true }, tried: [RELEASE] });
  assert.deepEqual(
    afterSuccess(left, { kind: 'record', tenure: aTenure('arriving', aClaim('shop', 'a')) }, {}).done,
    {},
  );
  assert.deepEqual(forNewStamp(left), aMemory({ sent: null }));
});

test('a flush that failed rests long, because each try pauses the clients', () => {
  assert.deepEqual([restMs('finish', 1), restMs('finish', 99), restMs('write-claim', 99)], [10_000, 600_000, 1_000]);
});

test('after a flush or a start of the copying that failed, the copying is started again', () => {
  const mark = { stamp: 1, marker: 'last', release: RELEASE };
  assert.equal(afterFailure(aMemory(), { kind: 'finish', mark }, why).sent, null);
  assert.equal(afterFailure(aMemory(), { kind: 'send', stamp: 1, source: null, release: RELEASE }, why).sent, null);
});

test('a take that R2 refuses for a second after the release comes well before the old home takes it back', () => {
  let atMs = 0;
  for (let count = 1; atMs < 1_000; count++) atMs += restMs('write-claim', count);
  assert.ok(atMs <= 1_200, `${atMs}`);
});
