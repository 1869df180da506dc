import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import type { LeaseRows } from '../../ports/lease-port.ts';
import { answered, evidence, NEW, NOW, OLD, rows, TARGET, transaction } from '../../testing/samples.ts';
import { checkedPlan } from '../candidate/preparing.ts';
import { decideBy } from '../steps/steps.ts';
import { CUT, MIGRATION, planWith, stepOf, withDatabase } from '../testing/migration.ts';
import { migrationFor, planMigration, rehearseMigration } from './preparing.ts';

function planned(
  read: Evidence<LeaseRows>,
  state = OLD.plan.state,
  plan = planWith([stepOf(1, 2)]),
): string | undefined {
  const answers = answered([
    { kind: 'read-state', plan: OLD.subject.plan },
    { state, rows: read },
  ]);
  const tx = transaction({ phase: 'planned' });
  const next = decideBy(planMigration(tx, evidence({ answers }), plan, NEW.subject.plan));
  if (!('kind' in next)) return next.migration?.from;
  return next.kind === 'failure' ? next.why.code : next.kind;
}

test('I10: the schema comes from the rows; unread rows wait, and an empty state is not migrated', () => {
  const reads = [seen(rows(4, 'act-old')), unknown('I/O error'), absent, seen(rows(0, null))];
  assert.deepEqual(
    reads.map((read) => planned(read)),
    ['events-v1', 'wait', undefined, undefined],
  );
});

test('a migration may come with an added store of files, but with no other change of the stores', () => {
  const uploads = { id: 'uploads', kind: 'files', path: 'uploads' } as const;
  const before = NEW.plan.state && { ...NEW.plan.state, stores: [...NEW.plan.state.stores, uploads] };
  const plan = planWith([stepOf(1, 2)]);
  const added = plan.state && { ...plan.state, stores: [...plan.state.stores, uploads] };
  assert.equal(planned(seen(rows(4, 'act-old')), OLD.plan.state, { ...plan, state: added }), 'events-v1');
  assert.equal(planned(seen(rows(4, 'act-old')), before, plan), 'migration-unsupported');
  const state = OLD.plan.state && { ...OLD.plan.state, stores: [] };
  assert.equal(planned(seen(rows(4, 'act-old')), state), 'migration-unsupported');
});

test('a program for every release runs on an empty state too, and a backup alone does not', () => {
  const first = (step: ReturnType<typeof stepOf>): string | undefined => {
    const plan = planWith([step]);
    return planned(absent, OLD.plan.state, {
      ...plan,
      ...(plan.transition && { transition: { ...plan.transition, everyRelease: 0 } }),
    });
  };
  assert.deepEqual([first(stepOf(2, 2)), first(stepOf(2, 2, { run: null }))], ['events-v2', undefined]);
});

test('the same build runs its program for every release again after a down, and not while it serves', () => {
  const { state } = OLD.plan;
  const plan = { ...planWith([stepOf(1, 1)], { everyRelease: 0 }), state };
  const answers = answered([
    { kind: 'read-state', plan: OLD.subject.plan },
    { state, rows: seen(rows(4, null)) },
  ]);
  const runs = (target: typeof TARGET) =>
    'migration' in
    decideBy(planMigration(transaction({ phase: 'planned' }), evidence({ answers, target }), plan, OLD.subject.plan));
  const down = { last: OLD.subject, actor: 'ada', tenant: 'local', at: NOW };
  assert.deepEqual([runs(TARGET), runs({ ...TARGET, admitted: null, down })], [false, true]);
});

test('a deployment of the admitted build does not wait for a restart that waits for its migration', () => {
  const answers = answered([
    { kind: 'plan', ref: null },
    { plan: OLD.plan, fetchMs: 0 },
  ]);
  const waits = (stateSchema: string): boolean => {
    const journal = { ...(rows(5, null)['journal'] ?? assert.fail()), stateSchema };
    const e = evidence({ answers, target: { ...TARGET, restart: 'tx-2' }, rows: seen({ journal }) });
    return 'kind' in decideBy(checkedPlan(transaction({ phase: 'planned' }), e, { ref: null }));
  };
  assert.deepEqual([waits('events-v1'), waits('events-v0')], [true, false]);
});

test('a cut lifts only a mark of its own, so no program runs on one that older records found', () => {
  const [plan, schema] = [planWith([stepOf(1, 2)]), 'events-v1-half-migrated'];
  const found = { schema, state: plan.state ?? assert.fail() };
  const runs = (from: string) => migrationFor({ ...TARGET, cut: { ...CUT, from } }, plan, found, false).ok;
  assert.deepEqual([runs('events-v1'), runs(schema)], [true, false]);
});

test('a service may gain a PostgreSQL store, or files beside it, unless its schema changes too', () => {
  const [read, plan] = [seen(rows(4, 'act-old')), withDatabase(NEW.plan)];
  const state = plan.state && { ...plan.state, stores: OLD.plan.state?.stores ?? [] };
  const named = planWith([stepOf(1, 2)]);
  assert.equal(planned(read, OLD.plan.state, plan), 'events-v1');
  assert.equal(planned(read, plan.state, { ...plan, state }), 'events-v1');
  assert.equal(planned(read, OLD.plan.state, { ...named, state: withDatabase(named).state }), 'migration-unsupported');
});

test('the build that runs repeats its release command only on a new state', () => {
  const plan = { ...withDatabase(OLD.plan), state: OLD.plan.state };
  const answers = answered([
    { kind: 'read-state', plan: OLD.subject.plan },
    { state: plan.state, rows: absent },
  ]);
  const migrates = (flags: { newState?: true }): boolean => {
    const tx = transaction({ phase: 'planned' }, { request: { kind: 'up', ref: null, ...flags } });
    return 'migration' in decideBy(planMigration(tx, evidence({ answers }), plan, OLD.subject.plan));
  };
  assert.deepEqual([migrates({}), migrates({ newState: true })], [false, true]);
});

test('of a rehearsal, only the time of the service’s programs is not Idunn’s own', () => {
  const foreignMs = (time: { tookMs: number; programMs?: number }) => {
    const migration = { ...MIGRATION, step: 'planned' } as const;
    const { from, migrations } = migration;
    const effect = { kind: 'rehearse-migration', subject: NEW.subject, from, migrations } as const;
    const e = evidence({ answers: answered([effect, { expectedGapMs: 1, ...time }]) });
    const tx = transaction({ phase: 'sealed', plan: NEW.subject.plan, subject: NEW.subject });
    const next = decideBy(rehearseMigration(tx, e, NEW.subject, migration));
    return next?.kind === 'persist' ? next.foreignMs : next;
  };
  assert.equal(foreignMs({ tookMs: 9_000, programMs: 400 }), 400);
  assert.equal(foreignMs({ tookMs: 9_000 }), 9_000, 'an older agent times nothing');
});
