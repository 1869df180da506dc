import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import type { Migration } from '../../records/migration.ts';
import { decideBy } from '../steps/steps.ts';
import { written } from '../testing/follow.ts';
import { FINDINGS, MIGRATION, migrating, planWith, vacated } from '../testing/migration.ts';
import { judgeUndo } from './undo-outlook.ts';

const database = { ...FINDINGS, containers: { replaced: [], notes: [], hasOldSurvived: false, movesFrom: 'old' } };

function afterFailure(more: Partial<Migration>, mayHaveServed: boolean): string {
  const failed = { database, step: 'migrated', failure: refusal('candidate-failed', 'It failed.'), ...more } as const;
  const answers = { 'move-in': { warnings: [], mayHaveServed }, 'remove-route': 'removed' };
  const { result, state } = written(migrating(failed, { predecessors: [] }), vacated(null), answers);
  return result?.outcome ?? state.phase;
}

test('C5: the old program returns only if no client can have written to the new one', () => {
  assert.equal(afterFailure({}, true), 'returning');
  assert.equal(afterFailure({ served: true }, false), 'returning');
  assert.equal(afterFailure({ served: true }, true), 'operator-required');
  assert.equal(afterFailure({ served: true, step: 'proven' }, false), 'operator-required');
});

test('a take-over without a trial and without a way back needs --without-undo', () => {
  const outlook = { obstacles: [refusal('migration-rehearsal-failed', 'Not tried.')], losses: [] };
  const judged = (more: { readonly withoutUndo?: true }) => {
    const tx = { ...migrating(), request: { kind: 'up', ref: null, ...more } } as const;
    return decideBy(judgeUndo(tx, planWith([]), { ...MIGRATION, database, withoutBackup: true }, outlook));
  };
  assert.match(JSON.stringify(judged({})), /"failure".*--without-undo/);
  assert.deepEqual(judged({ withoutUndo: true }), []);
});
