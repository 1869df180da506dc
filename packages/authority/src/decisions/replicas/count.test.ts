import assert from 'node:assert/strict';
import { test } from 'node:test';
import { evidence, OLD, transaction } from '../../testing/samples.ts';
import { IN_CLUSTER, THREE_PODS } from '../testing/pods.ts';
import { podsFor, setSizeOf, withCount } from './count.ts';

test('only a machine keeps a record for each replica, and only a cluster starts a set', () => {
  assert.deepEqual([withCount(evidence(), 4).highest, withCount(evidence(IN_CLUSTER), 4).highest], [4, 1]);
  assert.equal(setSizeOf(transaction({ phase: 'planned' }), evidence(), OLD.plan), undefined);
});

test('I1: a plan with one writer gets one pod, whatever count is recorded', () => {
  assert.equal(podsFor(OLD.plan, THREE_PODS.scale), 1);
});
