import assert from 'node:assert/strict';
import { test } from 'node:test';
import { whyUpdateUntried } from './image-update.ts';

const byOperator = { target: 'wiki', request: { kind: 'up', ref: null } } as const;
const update = { ...byOperator, request: { ...byOperator.request, images: { wiki: 'wiki@sha256:1' } } };
const containers = { replaced: ['web', 'worker'], notes: [], hasOldSurvived: true };

test('an update goes on only if each changed container ran on the copy', () => {
  assert.equal(whyUpdateUntried(update, { containers }), null);
  for (const findings of [{ untried: 'memory is short' }, { containers: { ...containers, missed: ['worker'] } }]) {
    assert.equal(whyUpdateUntried(update, findings)?.code, 'update-not-tried');
    assert.equal(whyUpdateUntried(byOperator, findings), null);
  }
});
