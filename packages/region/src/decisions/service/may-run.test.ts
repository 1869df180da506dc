import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unknown } from '@idunn/kernel';
import { aTenure, atHome, evidence } from '../testing/evidence.ts';
import { aClaim } from '../testing/peers.ts';
import { standingOf } from './may-run.ts';

const claim = aClaim('shop', 'a');
const unread = { claim: unknown('away') };

test('R1: within its run a home serves on without the bucket, and after a reboot it does not', () => {
  assert.deepEqual(standingOf(atHome(claim, unread)), { kind: 'here', stamp: 1 });
  assert.equal(standingOf(atHome(claim, { ...unread, me: { member: 'a', run: 'a-2' } })).kind, 'unknown');
});

test('nothing restarts during a move, after a release that may have landed, or in a home that was deposed', () => {
  assert.equal(standingOf(atHome(claim, { tenure: aTenure('leaving', claim) })).kind, 'moving');
  assert.equal(standingOf(atHome(claim, { tenure: aTenure('releasing', claim) })).kind, 'elsewhere');
  assert.notEqual(standingOf(atHome(claim, { heardStamp: 2 })).kind, 'here');
  assert.equal(standingOf(atHome(claim, { standing: 'displaced' })).kind, 'unknown');
});

test('a removed service is unclaimed, and that of another member is elsewhere', () => {
  assert.equal(standingOf(evidence(aClaim('shop', null, { wanted: 'removed' }))).kind, 'unclaimed');
  assert.deepEqual(standingOf(evidence(aClaim('shop', 'b'))), { kind: 'elsewhere', machine: 'b' });
});
