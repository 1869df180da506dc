import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import type { Migration } from '../../records/migration.ts';
import { evidence, HANDOVER, OLD } from '../../testing/samples.ts';
import { handoverContext } from '../handover/context.ts';
import { accepting, CUT, migrating, planWith, stepOf, vacated } from '../testing/migration.ts';
import { wayOut } from './failing.ts';

const ROUTED = planWith([stepOf(1, 2)]);

function way(change: Partial<Migration>, plan = ROUTED, incumbent = OLD.plan): string {
  const tx = migrating({ step: 'migrated', ...change }, { move: HANDOVER.passage.move });
  const given = vacated({ ...CUT, whole: true }, plan);
  const e = evidence({ ...given, plans: { ...given.plans, [OLD.subject.plan]: incumbent } });
  assert.ok(tx.state.phase === 'incumbent-fenced' && tx.migration !== undefined);
  const next = wayOut(
    handoverContext(tx, e, tx.state, tx.state.passage),
    tx.migration,
    refusal('candidate-failed', ''),
  );
  return next === 'return' ? next : (next.result?.outcome ?? 'restore');
}

test('I12: the backup comes back only if the candidate cannot have had traffic', () => {
  assert.equal(way({}), 'restore');
  assert.equal(way({ step: 'proven' }), 'operator-required');
  assert.equal(way({}, { ...ROUTED, route: null }), 'operator-required');
  assert.equal(way({ reversible: false }), 'operator-required');
});

test('an incumbent that accepts the new schema returns without a restore, but never to a fresh root', () => {
  const tolerant = accepting(OLD.plan, 'events-v2');
  assert.equal(way({ step: 'proven' }, ROUTED, tolerant), 'return');
  assert.equal(way({ to: 'events-v1' }, { ...ROUTED, route: null }), 'return');
  assert.equal(way({ step: 'proven', kind: 'fresh-root' }, ROUTED, tolerant), 'operator-required');
});
