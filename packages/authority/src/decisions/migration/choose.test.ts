import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '@idunn/config';
import { planOf } from '../../testing/samples.ts';
import { accepting, MIGRATION, planWith, stepOf } from '../testing/migration.ts';
import { chooseMigration, keepsSchema, limitMs, schemaAfterRun } from './choose.ts';

function chosen(plan: Plan, from: number, isNew = true): string | null {
  const choice = chooseMigration(plan, `events-v${from}`, isNew);
  if (!choice.ok) return `${choice.refusal.code}: ${choice.refusal.remedy}`;
  return choice.value && `${choice.value.kind} ${choice.value.migrations.join()}`.trim();
}

test('without a transition no schemas are compared', () => {
  assert.equal(chosen(planOf('new', 'events-v2'), 1), null);
});

test('the chain begins at the schema of the state, also where the build accepts that', () => {
  const plan = planWith([stepOf(1, 2), stepOf(0, 1)]);
  assert.deepEqual([chosen(plan, 0), chosen(plan, 1), chosen(plan, 2)], ['migrate 1,0', 'migrate 0', null]);
  assert.equal(chosen(accepting(plan, 'events-v1'), 1), 'migrate 0');
  assert.equal(chosen(accepting(plan, 'events-v3'), 3), null);
});

test('I11: a refusal names the line that the recipe or the binding lacks', () => {
  const irreversible = [stepOf(1, 2, { reversible: false })];
  assert.match(chosen(planWith([stepOf(1, 2)]), 3) ?? '', /^migration-missing: .*from = \["events-v3"\]/);
  assert.match(chosen(planWith(irreversible, { kind: 'none' }), 1) ?? '', /not-permitted: Set transition = "migrate"/);
  assert.match(chosen(planWith(irreversible), 1) ?? '', /not-permitted: Set irreversible_cut/);
  assert.equal(chosen(planWith(irreversible, { permitsIrreversible: true }), 1), 'migrate 0');
  assert.match(chosen(planWith([stepOf(0, 1, { run: null }), stepOf(1, 2)]), 0) ?? '', /writes events-v1 first/);
});

test('a fresh root is cut only for a schema that the build does not accept', () => {
  const plan = planWith([], { kind: 'fresh-root' });
  assert.deepEqual([chosen(plan, 1), chosen(accepting(plan, 'events-v1'), 1)], ['fresh-root', null]);
});

test('a command for every release runs last, and not for the build that already served', () => {
  const plan = planWith([stepOf(2, 2), stepOf(1, 2)], { everyRelease: 0 });
  assert.deepEqual([chosen(plan, 1), chosen(plan, 2), chosen(plan, 2, false)], ['migrate 1,0', 'migrate 0', null]);
  assert.equal(chosen(planWith([stepOf(2, 2, { run: null })], { kind: 'none', everyRelease: 0 }), 1), 'migrate 0');
});

test('a step of the service itself is left for its start', () => {
  const plan = planWith([stepOf(0, 1), stepOf(1, 2, { run: null, timeoutMs: 7 })]);
  const both = { ...MIGRATION, from: 'events-v0', migrations: [0, 1] };
  const limits = [limitMs(plan, both, 'run'), limitMs(plan, both, 'start')];
  assert.deepEqual([schemaAfterRun(plan, both), limits], ['events-v1', [1_000, 7]]);
});

test('an older build’s release command neither undoes a migration nor lets it run on migrated data', () => {
  const older = planWith([stepOf(2, 2, { run: null })], { kind: 'none', everyRelease: 0 });
  const to = (plan: Plan, from: string): string | undefined => {
    const choice = chooseMigration(plan, from, true, ['events-v1', 'events-v2']);
    return choice.ok ? choice.value?.to : choice.refusal.code;
  };
  assert.deepEqual(
    [to(accepting(older, 'events-v3'), 'events-v3'), to(older, 'events-v3'), to(older, 'events-v1')],
    ['events-v3', 'migration-missing', 'events-v2'],
  );
});

test('a backup before a change of the schema is kept, also if only the step for every release runs', () => {
  const plan = planWith([stepOf(2, 2, { run: null })], { kind: 'none', everyRelease: 0 });
  const keeps = (from: string, to = 'events-v2') => keepsSchema(plan, { ...MIGRATION, from, to });
  assert.deepEqual(
    [keeps('events-v1'), keeps('events-v2'), keeps('events-v2-half-migrated'), keeps('events-v3', 'events-v3')],
    [false, true, true, true],
  );
});
