import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PeerRestore } from '../../model/restore-group-evidence.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { evidence, laterBy, transaction } from '../../testing/samples.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { awaitGroup, awaitParts, PART_START_LIMIT_MS } from './restore-group.ts';

const tx = transaction({ phase: 'planned' }, { request: { kind: 'restore', file: '/b' } });
const ended = (outcome: string) => ({ ...tx, result: { outcome, refusal: null } }) as TransactionRecord;

function withPart(part: Partial<PeerRestore>, afterMs = 0): DeployEvidence {
  const peers = [{ target: 'queue', transaction: 'tx-9', isReady: true, tx, record: null, ...part }];
  const own = { schema: 'idunn.restore-group/v1', target: 'app', transaction: tx.id, role: 'app', peers } as const;
  return evidence({ now: laterBy(afterMs), restoreGroup: { own: { ...own, isReady: true }, peers } });
}

test('I7: an app does not stop for a part that is unchecked, cancelled or removed', () => {
  const parts = [{}, { isReady: false }, { tx: ended('cancelled') }, { tx: null }];
  const steps = parts.map((part) => awaitGroup(tx, withPart(part)).next().value?.kind);
  assert.deepEqual(steps, [undefined, 'wait', 'failure', 'failure']);
});

test('I9: a restored part that does not start keeps its app stopped only for a time', () => {
  const part = { tx: ended('done'), record: { ...evidence({}).target, restoredAt: laterBy(1) } };
  const goesOn = (afterMs: number) => awaitParts(tx, withPart(part, afterMs)).next().done;
  assert.deepEqual([goesOn(PART_START_LIMIT_MS), goesOn(PART_START_LIMIT_MS + 1)], [false, true]);
});
