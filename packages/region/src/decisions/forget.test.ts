import assert from 'node:assert/strict';
import { test } from 'node:test';
import { forgetStep, RECORDS_KEPT_MS } from './forget.ts';
import type { KnownEnd } from './silence.ts';
import { aClaim, aPeer } from './testing/peers.ts';

function proof(member: string, how: 'aws-ec2' | 'person' = 'aws-ec2', ageMs = RECORDS_KEPT_MS): KnownEnd[] {
  const seen = { asked: { by: 'web1', atMs: 0 }, ended: { how, by: 'web1', seenMs: 0 } };
  return [{ record: { schema: 'idunn.ended/v1', write: 'w', member, run: `${member}-1`, ...seen }, ageMs }];
}
const left = (name: string) => [aPeer(name, { member: { wanted: 'left', identity: 'aws-ec2:1:eu:i-1 hardware:1' } })];

test('a member leaves only if it cannot come back, and no claim names it', () => {
  const peer = aPeer('i-1');
  assert.equal(forgetStep([peer], [], proof('i-1'))?.step, 'leave');
  assert.equal(forgetStep([peer], [aClaim('shop', 'i-1')], proof('i-1')), null);
  assert.equal(forgetStep([aPeer('i-1', { member: { run: 'later' } })], [], proof('i-1')), null);
  assert.equal(forgetStep([peer], [], proof('i-1', 'person')), null);
  const outside = { ...peer, doubt: { kind: 'foreign', because: '' } } as const;
  assert.equal(forgetStep([outside], [], proof('i-1', 'person'))?.step, 'leave');
  assert.equal(forgetStep([outside], [], []), null);
});

test('records are deleted late, only under a name that is never used again, and the proof last', () => {
  assert.deepEqual(forgetStep(left('i-1'), [], proof('i-1')), { step: 'delete', keys: ['beats/i-1', 'members/i-1'] });
  assert.equal(forgetStep(left('i-1'), [], proof('i-1', 'aws-ec2', RECORDS_KEPT_MS - 1)), null);
  assert.equal(forgetStep(left('web2'), [], proof('web2')), null);
  assert.deepEqual(forgetStep([], [], proof('i-1')), { step: 'delete', keys: ['ended/i-1/i-1-1'] });
  assert.equal(forgetStep([], [aClaim('shop', 'i-1')], proof('i-1')), null);
});
