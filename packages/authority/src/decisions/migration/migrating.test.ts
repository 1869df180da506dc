import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { laterBy, rows, TARGET } from '../../testing/samples.ts';
import { follow, written } from '../testing/follow.ts';
import { CUT, migrating, planWith, stepOf, vacated } from '../testing/migration.ts';

test('I6: the backup and the cut are durable before the run', () => {
  const tx = migrating({ step: 'rehearsed', backup: null });
  const { asked, decision } = follow(tx, vacated(null), { 'back-up': { file: '/b/1', digest: 'digest' } });
  assert.deepEqual(asked, ['hold-route', 'back-up']);
  assert.ok(decision.kind === 'persist');
  assert.deepEqual([decision.migration?.step, decision.cut], ['backed-up', { ...CUT, once: true }]);
});

test('an interrupted run counts as failed, and so does one past its time', () => {
  const after = (outcome: string) => written(migrating(), vacated(), { migrate: { outcome, tookMs: 3, detail: '' } });
  assert.equal(after('succeeded').migration?.step, 'ran');
  assert.equal(after('interrupted').migration?.failure?.code, 'migration-failed');
  const late = written(migrating(), { ...vacated(), now: laterBy(3_600_000) });
  assert.equal(late.migration?.failure?.code, 'phase-deadline');
});

test('a deployment on a restored state forgets no earlier schema, unless it migrates back to it', () => {
  const left = (from: number, known: readonly number[]) => {
    const given = vacated(CUT, planWith([stepOf(from, 2)]));
    const migrated = { left: known.map((one) => `events-v${one}`), to: 'events-v3' };
    const target = { ...(given.target ?? TARGET), migrated };
    const journal = { ...(rows(5, null)['journal'] ?? assert.fail()), stateSchema: 'events-v2' };
    const tx = migrating({ step: 'ran', from: `events-v${from}` });
    return written(tx, { ...given, target, rows: seen({ journal }) }).target?.migrated?.left.join(' ');
  };
  assert.deepEqual(
    [left(2, [2]), left(1, [1, 2]), left(3, [1, 2]), left(2, [1])],
    ['events-v2', 'events-v1 events-v2', 'events-v1 events-v3', 'events-v1'],
  );
});

test('the warnings of a run become those of its deployment', () => {
  const migrate = { outcome: 'succeeded', tookMs: 3, detail: '', warnings: ['app.db has an odd index'] };
  assert.deepEqual(written(migrating(), vacated(), { migrate }).warnings, migrate.warnings);
});
