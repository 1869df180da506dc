import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, seen } from '@idunn/kernel';
import { evidence, OLD, transaction } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import { IN_CLUSTER, podSet, THREE_PODS } from '../testing/pods.ts';

test('a scale ends only when the set has the count, and that many pods are ready', () => {
  const tx = transaction({ phase: 'scaling', plan: OLD.subject.plan, outcome: 'done', all: false });
  const readings = [seen(podSet(5, 5)), seen(podSet(2, 3)), absent, seen(podSet(3, 3))];
  const kinds = readings.map((pods) => decide(tx, evidence({ ...IN_CLUSTER, target: THREE_PODS, pods })).kind);
  assert.deepEqual(kinds, ['act', 'wait', 'wait', 'persist']);
});
