import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pinnedRef } from '@idunn/release';
import { DEFAULT_CAPABILITIES } from '../../ports/capabilities.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { evidence, NEW, OLD, transaction } from '../../testing/samples.ts';
import { decide } from '../decide.ts';

const sealed = transaction({ phase: 'sealed', plan: NEW.subject.plan, subject: NEW.subject });

function stepFor(request: TransactionRecord['request']): string | undefined {
  const decision = decide(
    { ...sealed, request },
    evidence({ capabilities: { ...DEFAULT_CAPABILITIES, replays: true } }),
  );
  return decision.kind === 'act' ? decision.effect.kind : decision.kind === 'persist' ? decision.entered[0]?.note : '';
}

test('only a new build on the same data is tried with real requests', () => {
  assert.equal(stepFor({ kind: 'up', ref: null }), 'replay');
  assert.equal(stepFor({ kind: 'up', ref: pinnedRef(OLD.plan) }), undefined, 'a restart with new settings');
  assert.equal(stepFor({ kind: 'rollback', to: null }), undefined);
  assert.match(stepFor({ kind: 'up', ref: null, newState: true }) ?? '', /not tried/);
});
