import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '@idunn/config';
import { refusal } from '@idunn/kernel';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { DataRecords } from '../data-version/version.ts';
import { judgeNoRoom } from './no-room.ts';

const FULL = refusal('backup-no-space', 'A copy needs 9 MB; 1 MB is free.', { remedy: 'Free space.' });
const STOPPED = { target: { admitted: null, stranded: null, down: { last: { revision: 'old' } } } } as DataRecords;

function judged(commit: string, request: object) {
  const tx = { target: 'photos', request } as TransactionRecord;
  return judgeNoRoom(tx, STOPPED, { source: { commit }, launch: {} } as Plan, FULL);
}

test('a start of the same code, a rollback and a waiver go on, with the sizes in a warning', () => {
  const outcomes = [
    judged('old', { kind: 'up' }),
    judged('older', { kind: 'rollback' }),
    judged('new', { kind: 'up', withoutUndo: true }),
  ];
  for (const outcome of outcomes) assert.match(outcome.ok ? outcome.value : '', /no backup.*needs 9 MB/);
});

test('new code is refused, with the flag that lets it go on', () => {
  const outcome = judged('new', { kind: 'up' });
  assert.match(outcome.ok ? '' : outcome.refusal.remedy, /^Free space\. .* idunn up photos --without-undo$/);
});
