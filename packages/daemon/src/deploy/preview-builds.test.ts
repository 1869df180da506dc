import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type AnyPlan, refusedCell } from '@idunn/config';
import { refusedToLeave } from './preview-builds.ts';

test('the export of a project’s build is refused as the table of combinations says', () => {
  const plan = { target: 'shop', launch: { manager: { driver: 'compose' } } } as unknown as AnyPlan;
  const outcome = refusedToLeave(plan);
  assert.ok(outcome?.ok === false);
  assert.equal(outcome.refusal.remedy, refusedCell('export', ['compose'])?.wayOut);
});
