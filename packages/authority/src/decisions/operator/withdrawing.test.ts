import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import type { TransactionRecord } from '../../records/transaction.ts';
import { CANDIDATE, HANDOVER, NEW, NOW, rows, transaction } from '../../testing/samples.ts';
import { abortOf, written } from '../testing/follow.ts';
import { whyNotWithdrawn } from './withdrawing.ts';

const warming = { phase: 'warming', subject: NEW.subject, launch: CANDIDATE } as const;
const by = (kind: 'cancel' | 'expire') => ({
  withdrawal: { kind, operation: 'op-2', actor: 'ada', tenant: 'local', at: NOW },
});

test('an operator can cancel a deployment once and only before its fence, and never continuity’s restart', () => {
  const cancel = (tx: TransactionRecord) => whyNotWithdrawn(tx, 'cancel')?.code;
  assert.equal(cancel(transaction(warming)), undefined);
  assert.equal(cancel(transaction(warming, by('cancel'))), 'nothing-to-cancel');
  assert.equal(cancel(transaction(HANDOVER)), 'too-late-to-cancel');
  assert.equal(cancel(transaction(warming, { request: { kind: 'continuity', cause: 'died' } })), 'too-late-to-cancel');
  assert.equal(abortOf(transaction(warming, by('cancel'))), 'cancelled: cancelled-by-operator');
});

test('I6: an expired handover aborts if the lease has not moved, and returns if it has', () => {
  const expired = transaction(HANDOVER, by('expire'));
  assert.match(abortOf(expired), /^expired/);
  assert.equal(written(expired, { rows: seen(rows(5, 'act-new')) }).state.phase, 'returning');
});
