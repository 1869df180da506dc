import assert from 'node:assert/strict';
import { test } from 'node:test';
import { laterBy } from '../../testing/samples.ts';
import { follow, written } from '../testing/follow.ts';
import { CUT, migrating, vacated } from '../testing/migration.ts';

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
