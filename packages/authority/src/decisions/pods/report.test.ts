import assert from 'node:assert/strict';
import { test } from 'node:test';
import { podSet } from '../testing/pods.ts';
import { describePods } from './report.ts';

test('each reason is given once, and none for a pod that is ready', () => {
  assert.equal(describePods(podSet(1, 3)), '1 of 3 pods are ready: No node has room');
  assert.equal(describePods(podSet(3, 3), 5), '3 of 5 pods are ready');
});

test('a long reason is cut to text that a record accepts', () => {
  const text = describePods(podSet(0, 1, `x${'😀'.repeat(2_000)}`));
  assert.ok(text.length < 700 && text.isWellFormed());
});
