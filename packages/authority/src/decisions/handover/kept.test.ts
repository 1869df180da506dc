import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '@idunn/config';
import { keepingUnchanged } from '@idunn/config/testing';
import type { Migration } from '../../records/migration.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { evidence, HANDOVER, NEW, OLD, transaction } from '../../testing/samples.ts';
import { MIGRATION } from '../testing/migration.ts';
import { handoverContext } from './context.ts';
import { keptAfterAbort, keptInHandover, oneOffsOf } from './kept.ts';
import { type HandoverContext } from './progress.ts';

const state = NEW.plan.state ?? assert.fail();
const PLAN: Plan = { ...NEW.plan, state: keepingUnchanged(state) };
const KEPT = { next: { plan: NEW.subject.plan, release: NEW.subject.release } };
const KEEPING: Migration = { ...MIGRATION, keepsUnchanged: true };

function context(more: Partial<TransactionRecord>, plan = PLAN): HandoverContext {
  const e = evidence({ plans: { [OLD.subject.plan]: OLD.plan, [NEW.subject.plan]: plan } });
  return handoverContext({ ...transaction(HANDOVER), ...more }, e, HANDOVER, HANDOVER.passage);
}

test('P6: a deployment leaves unchanged processes running only if its failure restores nothing', () => {
  assert.deepEqual(keptInHandover(context({ migration: KEEPING })), KEPT);
  assert.deepEqual(keptInHandover(context({ migration: MIGRATION })), {});
  assert.deepEqual(keptInHandover({ ...context({ migration: MIGRATION }), kind: 'return' }), KEPT);
  assert.deepEqual(keptInHandover(context({ migration: KEEPING }, NEW.plan)), {});
});

test('an operator’s restart stops everything, and an automatic one only what is gone', () => {
  const automatic = context({ request: { kind: 'continuity', cause: 'died' } });
  const asked = context({ request: { kind: 'restart' } });
  assert.deepEqual([keptInHandover(asked), keptInHandover(automatic)], [{}, KEPT]);
  assert.deepEqual(
    [asked, automatic].map(({ tx, e }) => keptAfterAbort(tx, e, NEW.subject)),
    [{}, KEPT],
  );
});

test('one-off programs run in a deployment, and not in a rollback or on the way back', () => {
  assert.deepEqual(oneOffsOf(context({ migration: KEEPING })), { runsOneOffs: true });
  assert.deepEqual(oneOffsOf(context({ migration: { ...KEEPING, migrations: [] } })), {});
  assert.deepEqual(oneOffsOf({ ...context({ migration: KEEPING }), kind: 'return' }), {});
  assert.deepEqual(oneOffsOf(context({ migration: MIGRATION }, NEW.plan)), {});
});
