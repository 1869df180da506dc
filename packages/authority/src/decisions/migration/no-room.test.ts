import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '@idunn/config';
import { questionsOf, refusal } from '@idunn/kernel';
import type { MigrationRehearsal } from '../../ports/migration-port.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { judgeNoRoom, judgeUnsaved } from './no-room.ts';

const FULL = {
  noRoomForBackup: refusal('backup-no-space', 'A copy needs 9 MB; 1 MB is free.', { remedy: 'Free space.' }),
};
const LINKED = { hardLinked: [{ consent: 'hard-links:uploads', danger: 'No copy of uploads fits.' }] };
const STOPPED = { target: { admitted: null, stranded: null, down: { last: { revision: 'old' } } } };
const SERVING = {
  target: { admitted: { revision: 'old', document: { activation: 'one' } }, stranded: null },
  slots: {},
};
const replacing = (...replaced: string[]) => ({ database: { containers: { replaced } } });

/** The consents that are asked for, or else the warnings. */
function judged(evidence: object, commit: string, request: object, rehearsal: object, judge = judgeNoRoom): string {
  const [tx, plan] = [{ target: 'photos', request } as TransactionRecord, { source: { commit }, launch: {} } as Plan];
  const outcome = judge(tx, evidence as DeployEvidence, plan, rehearsal as MigrationRehearsal);
  if (outcome.ok) return outcome.value.join();
  return ['asks', ...questionsOf(outcome.refusal).map(({ consent }) => consent)].join(' ');
}

test('a start of the same code, a rollback and a waiver go on, with the sizes in a warning', () => {
  const outcomes = [
    judged(STOPPED, 'old', { kind: 'up' }, { ...FULL, ...replacing('web') }),
    judged(SERVING, 'older', { kind: 'rollback' }, FULL),
    judged(SERVING, 'new', { kind: 'up', withoutUndo: true }, FULL),
    judged(SERVING, 'new', { kind: 'up', accept: ['no-undo'] }, FULL),
  ];
  for (const outcome of outcomes) assert.match(outcome, /no backup.*needs 9 MB/);
});

test('new code is asked about, and so is a changed variable while the service runs', () => {
  assert.equal(judged(STOPPED, 'new', { kind: 'up' }, FULL), 'asks no-undo');
  assert.equal(judged(SERVING, 'old', { kind: 'up' }, { ...FULL, ...replacing('web') }), 'asks no-undo');
  assert.match(judged(SERVING, 'old', { kind: 'up' }, { ...FULL, ...replacing() }), /no backup/);
});

test('hard links need the consent that names their folder, unless that would keep the service down', () => {
  const accepting = (...accept: string[]) => judged(SERVING, 'new', { kind: 'up', accept }, LINKED);
  assert.deepEqual([accepting('hard-links:videos'), accepting('hard-links:uploads')], ['asks hard-links:uploads', '']);
  assert.match(judged(STOPPED, 'old', { kind: 'up' }, LINKED), /^No copy of uploads fits.*off-site/);
});

test('a server that has not saved is asked about if the deployment stops it, except in a rollback', () => {
  const unsavedServers = [{ container: 'queue', because: 'the disk is too full' }];
  const deploying = (request: object, replaced: string, migration: { keepsUnchanged?: true }) =>
    judged(SERVING, 'new', request, { unsavedServers, ...replacing(replaced) }, (...given) =>
      judgeUnsaved(...given, migration),
    );
  assert.equal(deploying({ kind: 'up' }, 'web', {}), 'asks no-undo:queue');
  assert.equal(deploying({ kind: 'up' }, 'queue', { keepsUnchanged: true }), 'asks no-undo:queue');
  assert.equal(deploying({ kind: 'up', accept: ['no-undo:cache'] }, 'web', {}), 'asks no-undo:queue');
  for (const outcome of [
    deploying({ kind: 'up' }, 'web', { keepsUnchanged: true }),
    deploying({ kind: 'up', accept: ['no-undo:queue'] }, 'web', {}),
    deploying({ kind: 'rollback' }, 'web', {}),
  ])
    assert.match(outcome, /may lack the latest writes to queue: the disk is too full/);
});
