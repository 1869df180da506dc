import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContinuityRecord } from '../../records/continuity.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { INCUMBENT, laterBy, NOW, TARGET } from '../../testing/samples.ts';
import { continuityHistory } from './continuity-history.ts';

function isAfterRestore(more: Partial<TargetRecord>): boolean {
  const request = { kind: 'continuity', cause: 'died' };
  const transaction = { id: 'tx-1', request, log: [] } as unknown as TransactionRecord;
  const begin = { transaction, activation: null, target: {} };
  const [entry] = continuityHistory({ ...TARGET, ...more }, null, { streak: 0 } as ContinuityRecord, begin, NOW);
  return Object.hasOwn(Object(entry?.body), 'afterRestore');
}

test('only the start of what a restore has stopped is entered as that', () => {
  const since = TARGET.admitted?.runningSince ?? NOW;
  assert.equal(isAfterRestore({ restoredAt: laterBy(1, since) }), true);
  assert.equal(isAfterRestore({}), false);
  assert.equal(isAfterRestore({ restoredAt: laterBy(-1, since) }), false);
  assert.equal(isAfterRestore({ restoredAt: laterBy(1, since), stranded: INCUMBENT }), false);
});
