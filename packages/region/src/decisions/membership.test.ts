import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { enrolled, isSameMachine, joined, withRaisedFloor } from './membership.ts';
import { aPeer } from './testing/peers.ts';

const { member } = aPeer('web1', { member: { identity: 'hardware:a hardware:b', wanted: 'draining' } });

test('one id in common is the same machine, unless both name an instance', () => {
  assert.ok(isSameMachine('hardware:a hardware:b', 'hardware:b hardware:c'));
  assert.ok(isSameMachine('hardware:a', 'aws-ec2:1 hardware:a'));
  assert.ok(isSameMachine('aws-ec2:1 hardware:a', 'aws-ec2:1 hardware:b'));
  assert.ok(!isSameMachine('aws-ec2:1 hardware:a', 'aws-ec2:2 hardware:a'));
  assert.ok(!isSameMachine('hardware:a', 'hardware:b'));
});

test('joining again keeps the run and the drain; only the name of a member that left is free', () => {
  assert.deepEqual(joined(member, member, 'web1-2'), ok(member));
  const other = { ...member, key: 'another', identity: 'hardware:c' };
  assert.equal(joined(member, other, 'other-1').ok, false);
  const taken = joined({ ...member, wanted: 'left' }, other, 'other-1');
  assert.deepEqual(taken, ok({ ...other, write: '', run: 'other-1', wanted: 'active' }));
});

test('a new run needs the identity, and brings it up to date; the same run needs none', () => {
  const mended = { ...member, identity: 'hardware:b hardware:c' };
  assert.deepEqual(enrolled(member, mended, 'web1-2'), ok({ ...mended, run: 'web1-2' }));
  const other = { ...member, identity: 'hardware:c' };
  const copy = enrolled(member, other, 'web1-2');
  assert.equal(!copy.ok && copy.refusal.code, 'copied-machine');
  assert.deepEqual(enrolled(member, other, 'web1-1'), ok(other));
});

test('the floor rises over a member that left or has ended, but not over an old or silent one, and never falls', () => {
  const region = { schema: 'idunn.region/v1', write: '', name: 'fra', format: 1 } as const;
  const [old, current] = [aPeer('web1', { beat: { formats: [1] } }), aPeer('web2', { beat: { formats: [1, 4] } })];
  const left = { ...old, member: { ...old.member, wanted: 'left' } } as const;
  assert.deepEqual(withRaisedFloor(region, [current, left, { ...old, ended: true }]), ok({ ...region, format: 4 }));
  const kept = withRaisedFloor(region, [old, { ...current, silentMs: 60_000 }]);
  assert.match(kept.ok ? '' : kept.refusal.reason, /web1 runs an older version; web2 is silent/);
  assert.deepEqual(withRaisedFloor({ ...region, format: 4 }, [current]), ok({ ...region, format: 4 }));
});
