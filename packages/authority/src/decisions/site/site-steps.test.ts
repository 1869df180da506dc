import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answered, OLD, transaction } from '../../testing/samples.ts';
import { effectKey } from '../steps/effect-keys.ts';
import { PLAN, siteIn } from '../testing/sites.ts';
import { checkOf, plannedSite } from './site-steps.ts';

test('only a static plan leads to the static machine', () => {
  const planned = (plan: unknown) =>
    plannedSite(
      answered([
        { kind: 'plan', ref: null },
        { plan, fetchMs: 1 },
      ]),
    );
  assert.deepEqual([planned(PLAN), planned(OLD.plan), plannedSite({})], [{ plan: PLAN, fetchMs: 1 }, null, null]);
});

test('F13: a check from before a freeze does not count after it', () => {
  const tx = transaction({ phase: 'planned' });
  const thawed = { ...tx, clock: { ...tx.clock, pausedMs: 5 } };
  assert.notEqual(effectKey(checkOf(tx, siteIn('tx-a'))), effectKey(checkOf(thawed, siteIn('tx-a'))));
});
