import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '@idunn/config';
import { refusal } from '@idunn/kernel';
import type { Migration } from '../../records/migration.ts';
import { NEW, transaction } from '../../testing/samples.ts';
import { decideBy } from '../steps/steps.ts';
import { OVERLAPPING } from '../testing/migration.ts';
import { judgeUndo } from './undo-outlook.ts';

const { overlap: _, ...EXCLUSIVE } = OVERLAPPING;
const transition = { kind: 'migrate', migrations: [], permitsIrreversible: true, requiresUndo: true } as const;
const STRICT: Plan = { ...NEW.plan, transition };
const FULL = { obstacles: [refusal('backup-no-space', 'The disk is full.')], losses: [] };
const tx = transaction({ phase: 'planned' });

test('only a migration that would be undone is refused for an obstacle', () => {
  const judged = (migration: Migration) => decideBy(judgeUndo(tx, STRICT, migration, FULL));
  assert.partialDeepStrictEqual(judged(EXCLUSIVE), { kind: 'failure', why: { code: 'backup-no-space' } });
  const others = [OVERLAPPING, { ...EXCLUSIVE, reversible: false }, { ...EXCLUSIVE, withoutBackup: true } as const];
  assert.deepEqual(others.map(judged), [[], [], []]);
});

test('a binding that requires no undo gets each warning once', () => {
  const outlook = { ...FULL, losses: ['the replication slot feed'] };
  const warnings = decideBy(judgeUndo(tx, NEW.plan, EXCLUSIVE, outlook));
  assert.ok(Array.isArray(warnings));
  assert.match(
    warnings.join('\n'),
    /unable to undo.*The disk is full.*\n.*cannot bring back: the replication slot feed/,
  );
  assert.deepEqual(decideBy(judgeUndo({ ...tx, warnings }, NEW.plan, EXCLUSIVE, outlook)), []);
});
