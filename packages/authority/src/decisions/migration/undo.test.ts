import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal, seen } from '@idunn/kernel';
import { rows, TARGET } from '../../testing/samples.ts';
import type { Effect } from '../steps/effects.ts';
import { follow, refusedWith, written } from '../testing/follow.ts';
import { migrating, vacated } from '../testing/migration.ts';

const failure = refusal('migration-failed', 'It failed.');
const spent = { 'revoke-migration': { outcome: 'failed', tookMs: 1, detail: '' } };
const refusing = (kind: string, code: 'restore-failed' | 'backup-no-space' | 'evidence-unknown') => ({
  ...vacated(),
  answers: refusedWith({ kind } as Effect, code),
});

test('I10: nothing is restored until the run is seen gone', () => {
  assert.equal(follow(migrating({ failure }), refusing('revoke-migration', 'evidence-unknown')).decision.kind, 'wait');
  assert.equal(written(migrating({ failure }), vacated(), spent).migration?.restoreEpoch, 6);
});

test('a restored state closes the cut, and the incumbent returns', () => {
  assert.equal(written(migrating({ failure, restoreEpoch: 6 }), vacated()).cut, null);
  assert.equal(written(migrating({ failure, step: 'restored' }), vacated(null)).state.phase, 'returning');
});

test('an irreversible run fails closed, and so does a restore that fails', () => {
  const journal = { ...(rows(5, null)['journal'] ?? assert.fail()), stateSchema: 'events-v1-half-migrated' };
  for (const { result, cut } of [
    written(migrating({ failure, reversible: false }), { ...vacated(), rows: seen({ journal }) }, spent),
    written(migrating({ failure, restoreEpoch: 6 }), refusing('replace-state', 'restore-failed')),
  ]) {
    assert.equal(result?.outcome, 'operator-required');
    assert.match(cut?.why?.remedy ?? '', /idunn restore app --from \/b\/1/);
  }
});

test('an undo waits for room on a full disk, until another command is queued', () => {
  const [undoing, full] = [migrating({ failure, restoreEpoch: 6 }), refusing('replace-state', 'backup-no-space')];
  assert.equal(follow(undoing, full).decision.kind, 'wait');
  const target = { ...TARGET, ...full.target, queue: ['tx-1', 'tx-2'] };
  assert.equal(written(undoing, { ...full, target }).result?.outcome, 'operator-required');
});
