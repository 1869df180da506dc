import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchRecord } from '../../records/batch.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { at, batchOf, entry, SCHEDULE, serving } from '../testing/batches.ts';
import { type BatchDecision, decideBatch, type EntryEvidence } from './batch.ts';

const inPhase = (phase: string, outcome?: string): TransactionRecord =>
  ({
    id: 'tx-1',
    request: { kind: 'up' },
    state: { phase },
    withdrawal: null,
    result: outcome === undefined ? null : { outcome, refusal: null },
  }) as unknown as TransactionRecord;

/** Follows every `persist`. Returns the record, a one-word summary of each entry, and the next decision. */
function settle(batch: BatchRecord, nowMs: number, seen: Record<string, Partial<EntryEvidence>> = {}) {
  const entries = new Map(Object.entries(seen).map(([name, of]) => [name, { record: null, transaction: null, ...of }]));
  let decision: BatchDecision = { kind: 'persist', batch };
  let record = batch;
  while (decision.kind === 'persist') {
    record = decision.batch;
    decision = decideBatch(record, { now: at(nowMs), entries });
  }
  const words = record.entries.map(
    ({ begun, end, missed }) => (end?.outcome ?? (begun ? 'begun' : '-')) + (missed ? '!' : ''),
  );
  return { record, words: words.join(' '), decision };
}

const SHOP = [entry('db'), entry('api', { after: ['db'] }), entry('web', { after: ['api'] }), entry('a'), entry('b')];

test('independent targets begin within the limit, and dependents when their providers have ended well', () => {
  const first = settle(batchOf(SHOP), 0);
  assert.deepEqual([first.words, first.decision.kind], ['begun - - begun -', 'submit']);
  const next = settle(first.record, 1, { db: { transaction: inPhase('draining', 'admitted') } });
  assert.equal(next.words, 'admitted begun - begun -');
});

test('a failure skips its dependents, each with its cause, and nobody else', () => {
  const { record, words } = settle(settle(batchOf(SHOP), 0).record, 1, {
    db: { transaction: inPhase('complete', 'aborted') },
  });
  assert.equal(words, 'aborted skipped skipped begun begun');
  assert.equal(record.entries[1]?.end?.refusal?.reason, 'api comes after db, which ended aborted.');
});

test('a cancel ends what has no command, cancels what it can, and waits for a handover', () => {
  const batch = { ...settle(batchOf(SHOP), 0).record, cancelled: { actor: 'bo', tenant: 'local', at: at(1) } };
  const early = settle(batch, 1, { db: { transaction: inPhase('sealed') } });
  assert.equal(early.words, 'begun cancelled cancelled cancelled cancelled');
  assert.deepEqual(early.decision, { kind: 'cancel', transaction: 'tx-1' });
  assert.equal(settle(batch, 1, { db: { transaction: inPhase('incumbent-fenced') } }).decision.kind, 'rest');
});

const scheduled = batchOf([entry('web', { served: ['old'] })], { schedule: SCHEDULE });
const web = { record: serving('old') };

test('a scheduled deployment begins at its time, once nothing is queued ahead', () => {
  assert.equal(settle(scheduled, 99_999, { web }).words, '-');
  assert.equal(settle(scheduled, 100_000, { web }).decision.kind, 'submit');
  assert.equal(
    settle(scheduled, 100_000, { web: { record: { ...web.record, queue: ['tx-0'] } } }).decision.kind,
    'rest',
  );
});

test('a late or superseded scheduled deployment counts as missed, until a deployment or a cancel', () => {
  assert.equal(settle(scheduled, 100_000, { web: { record: serving('newer', 'old') } }).words, 'skipped!');
  const { record, words } = settle(scheduled, 160_000, { web });
  assert.equal(words, 'expired!');
  assert.equal(settle(record, 170_000, { web: { record: serving('new', 'old') } }).words, 'expired');
  assert.equal(
    settle({ ...record, cancelled: { actor: 'bo', tenant: 'local', at: at(1) } }, 170_000, { web }).words,
    'expired',
  );
});
