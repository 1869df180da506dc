import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unknown } from '@idunn/kernel';
import { NOT_READ } from '../steps/evidence.ts';
import { decideBy } from '../steps/steps.ts';
import { evidence } from '../testing/continuity.ts';
import { lookAt } from './restart-steps.ts';

test('continuity asks for unread evidence, but does not spin on a reading that failed', () => {
  for (const at of ['hold', 'rows', 'route'] as const) {
    assert.deepEqual(decideBy(lookAt(evidence({ [at]: NOT_READ }), at)), { kind: 'look', at });
    assert.equal(decideBy(lookAt(evidence({ [at]: unknown('the disk is busy') }), at)), undefined);
  }
});
