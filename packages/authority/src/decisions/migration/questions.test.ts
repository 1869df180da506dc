import assert from 'node:assert/strict';
import { test } from 'node:test';
import { questionsOf } from '@idunn/kernel';
import type { MigrationRehearsal } from '../../ports/migration-port.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { evidence, NEW, NOW, OLD, TARGET, transaction } from '../../testing/samples.ts';
import { FINDINGS, MIGRATION } from '../testing/migration.ts';
import { whyAskFirst, whyAskUncompared, whyAskUnsaved } from './questions.ts';

const UP = { kind: 'up', ref: null } as const;
const UNTRIED = { database: { ...FINDINGS, untried: 'memory is short' } };
const sealed = transaction({ phase: 'sealed', plan: NEW.subject.plan, subject: NEW.subject });

function asked(
  found: Partial<MigrationRehearsal>,
  request: TransactionRecord['request'] = UP,
  { target = TARGET, subject = NEW.subject } = {},
): string {
  const why = whyAskFirst({ ...sealed, request }, evidence({ target }), subject, { expectedGapMs: 0, ...found });
  return questionsOf(why)
    .map(({ consent }) => consent)
    .join();
}

test('new code that was not tried needs the consent that names what was not', () => {
  const withoutWorker = { untriedContainers: ['worker'] };
  assert.equal(asked({ database: FINDINGS }), '');
  assert.equal(asked(UNTRIED, { ...UP, deployAnyway: true }), 'unrehearsed');
  assert.equal(asked(UNTRIED, { ...UP, accept: ['unrehearsed:worker'] }), 'unrehearsed');
  assert.equal(asked(withoutWorker), 'unrehearsed:worker');
  for (const consent of ['unrehearsed', 'unrehearsed:worker'])
    assert.equal(asked(withoutWorker, { ...UP, accept: [consent] }), '');
});

test('new code that ran on only a part of the data needs consent', () => {
  const found = { isPartial: true } as const;
  assert.equal(asked(found, { ...UP, deployAnyway: true }), 'unrehearsed:data/');
  assert.equal(asked(found, { ...UP, accept: ['unrehearsed:data/'] }), '');
  assert.equal(asked(UNTRIED, { ...UP, accept: ['unrehearsed:data/'] }), 'unrehearsed');
  assert.equal(asked(found, { ...UP, accept: ['unrehearsed'] }), '');
  assert.equal(asked(found, UP, { subject: OLD.subject }), '');
});

test('a file that the app has changed is replaced only by consent, or by a rollback', () => {
  const found = { displaced: ['data/db.json'] };
  for (const { subject } of [NEW, OLD]) assert.equal(asked(found, UP, { subject }), 'overwrite:./data/db.json');
  assert.equal(asked(found, { ...UP, accept: ['overwrite:./data/db.json'] }), '');
  assert.equal(asked(found, { kind: 'rollback', to: null }), '');
});

test('a first deployment, the same code and a service without data ask nothing', () => {
  assert.equal(asked(UNTRIED, UP, { target: { ...TARGET, admitted: null } }), '');
  assert.equal(asked(UNTRIED, UP, { subject: OLD.subject }), '');
  assert.equal(asked({ emptied: ['orders'] }, UP, { subject: OLD.subject }), '');
  assert.equal(asked({ ...UNTRIED, hasNoData: true }), '');
});

test('only a rollback past the previous release asks', () => {
  const between = { ...NEW.subject, release: 'sha256:0', revision: 'between' } as const;
  const after = (...subjects: (typeof NEW.subject)[]): TargetRecord => ({
    ...TARGET,
    admissions: subjects.map((subject) => ({ ...subject, transaction: 'tx-1', admittedAt: NOW })),
  });
  const rollback = { kind: 'rollback', to: NEW.subject.revision } as const;
  assert.equal(asked(UNTRIED, rollback, { target: after(OLD.subject, NEW.subject) }), '');
  assert.equal(asked(UNTRIED, rollback, { target: after(OLD.subject, between, NEW.subject) }), 'unrehearsed');
});

test('new code with a database outside its stores needs consent, and the code that served needs none', () => {
  const unsaved = [{ consent: 'no-backup:queue.db', danger: 'No backup holds it.' }];
  const open = (request: TransactionRecord['request'], subject = NEW.subject) =>
    questionsOf(whyAskUnsaved({ ...sealed, request }, evidence({ target: TARGET }), subject, { unsaved }));
  assert.deepEqual(open(UP), unsaved);
  assert.deepEqual([open({ ...UP, accept: ['no-backup:queue.db'] }), open(UP, OLD.subject)], [[], []]);
});

test('each table that a migration empties needs its own consent', () => {
  const found = { emptied: ['orders', 'tags'] };
  assert.equal(asked(found, { ...UP, deployAnyway: true, accept: ['loss:tags'] }), 'loss:orders');
  assert.equal(asked(found, { ...UP, accept: ['loss:tags', 'loss:orders'] }), '');
});

test('a migration in another service’s data needs the consent that names that service', () => {
  const found = { unsavedProviders: ['store'] };
  assert.equal(asked(found, { ...UP, accept: ['no-undo', 'unrehearsed'] }), 'no-undo:store');
  assert.equal(asked(found, { ...UP, accept: ['no-undo:store'] }), '');
  assert.equal(asked(found, UP, { subject: OLD.subject }), '');
});

test('new code that was rehearsed, and then not compared, needs consent', () => {
  const rehearsed = { ...FINDINGS, containers: { replaced: ['web'], notes: [], hasOldSurvived: true } };
  function asks(database: typeof FINDINGS, request: TransactionRecord['request'] = UP, { subject } = NEW): boolean {
    const tx = { ...sealed, request, migration: { ...MIGRATION, database } };
    return whyAskUncompared(tx, evidence(), subject, 'memory is short') !== null;
  }
  assert.equal(asks(rehearsed, { ...UP, deployAnyway: true }), true);
  assert.equal(asks(rehearsed, { ...UP, accept: ['unrehearsed'] }), false);
  assert.equal(asks(rehearsed, UP, OLD), false);
  assert.equal(asks(FINDINGS), true, 'also without containers');
  assert.equal(asks({ ...rehearsed, untried: 'memory is short' }), false, 'that question has been dealt with');
});
