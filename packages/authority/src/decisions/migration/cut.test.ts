import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { evidence, OLD, planOf, rows, TARGET, transaction } from '../../testing/samples.ts';
import { accepting, CUT, MIGRATION, planWith, stepOf } from '../testing/migration.ts';
import { fitsCut, schemaAtGrant, whyForeign, whyUnfit } from './cut.ts';

test('only a whole state is opened, and only by a build that accepts it', () => {
  const whole = { ...CUT, whole: true };
  const fits = [fitsCut(CUT, planWith([])), fitsCut(whole, OLD.plan), fitsCut(whole, planWith([]))];
  assert.deepEqual(fits, [false, false, true]);
});

test('a half-migrated state takes a build that migrates it, and names the restore to any other', () => {
  const target = { ...TARGET, cut: { ...CUT, backup: "/b/Ada's 1" } };
  assert.equal(whyUnfit(target, planWith([]), MIGRATION), null);
  assert.equal(whyUnfit(target, OLD.plan, { ...MIGRATION, to: 'events-v1' })?.code, 'migration-unfinished');
  assert.ok(whyUnfit(target, OLD.plan, null)?.remedy.includes(`idunn restore app --from '/b/Ada'\\''s 1'`));
});

test('an older build leaves a migrated schema in the row, but not on a restored state', () => {
  const state = accepting(OLD.plan, 'events-v2').state ?? assert.fail();
  const target = { ...TARGET, migrated: { left: ['events-v1'], to: 'events-v2' } };
  const at = (stateSchema: string): string => {
    const journal = { ...(rows(5, null)['journal'] ?? assert.fail()), stateSchema };
    return schemaAtGrant(evidence({ target, rows: seen({ journal }) }), OLD.plan, state);
  };
  assert.deepEqual([at('events-v2'), at('events-v1')], ['events-v2', 'events-v1']);
});

const saying = (stateSchema: string) =>
  seen({ journal: { ...(rows(5, null)['journal'] ?? assert.fail()), stateSchema } });

test('a start on a restored state leaves its migration to the next deployment', () => {
  const plan = accepting(planWith([stepOf(1, 2)]), 'events-v1');
  assert.equal(schemaAtGrant(evidence({ rows: saying('events-v1') }), plan, plan.state ?? assert.fail()), 'events-v1');
});

test('a program between two schemas is not run on its own result, even if the row could not be marked', () => {
  const target = { ...TARGET, cut: { ...CUT, once: true } } as const;
  assert.match(whyUnfit(target, planWith([stepOf(1, 2)]), MIGRATION)?.remedy ?? '', /"events-v1-half-migrated"/);
  assert.equal(whyUnfit(target, planWith([stepOf(1, 2)]), { ...MIGRATION, from: 'events-v1-half-migrated' }), null);
});

test('a build without a transition is kept from a state that is known to be migrated, wholly or half', () => {
  const migrated = { ...TARGET, migrated: { left: ['events-v1'], to: 'events-v2' } };
  const why = (target: typeof TARGET, schema: string) =>
    whyForeign(transaction({ phase: 'queued' }), evidence({ target, rows: saying(schema) }), OLD.plan)?.code;
  assert.deepEqual(
    [why(migrated, 'events-v2'), why(TARGET, 'events-v1-half-migrated'), why(TARGET, 'events-v2')],
    ['migration-missing', 'migration-missing', undefined],
  );
});

test('an older build leaves every later schema in the row, not only that of the last migration', () => {
  const target = { ...TARGET, migrated: { left: ['events-v1', 'events-v2'], to: 'events-v3' } };
  for (const schema of ['events-v2', 'events-v4']) {
    const state = accepting(OLD.plan, schema).state ?? assert.fail();
    assert.equal(schemaAtGrant(evidence({ target, rows: saying(schema) }), OLD.plan, state), schema);
  }
});

test('I9: without migrations a service restarts on copied data of any schema, but not on a later deployment’s', () => {
  const tx = transaction({ phase: 'queued' }, { request: { kind: 'restart' } });
  const why = (epoch: number, activation: string | null, plan = planOf('new', 'events-v2')) =>
    whyForeign(tx, evidence({ rows: seen(rows(epoch, activation)) }), plan)?.remedy.slice(0, 16);
  assert.deepEqual([why(2, 'act-earlier'), why(5, null)], [undefined, undefined]);
  assert.deepEqual([why(5, 'act-later'), why(6, null)], ['Deploy a build t', 'Deploy a build t']);
  assert.equal(why(5, null, planWith([stepOf(1, 2)])), 'Run idunn up app');
});

test('a command for every release does not lead on from the middle of a failed chain', () => {
  const target = { ...TARGET, cut: { ...CUT, to: 'events-v3' } };
  const why = (from: string, to: string) => whyUnfit(target, planWith([]), { ...MIGRATION, from, to })?.code;
  assert.deepEqual(
    [why('events-v2', 'events-v2'), why('events-v2', 'events-v3'), why('events-v3', 'events-v3')],
    ['migration-unfinished', undefined, undefined],
  );
});

test('a service that mends a half-migrated state by itself writes its own schema', () => {
  const mark = 'events-v1-half-migrated';
  const plan = accepting(planWith([stepOf(1, 2), stepOf(1, 2, { from: [mark], run: null })]), 'events-v1');
  assert.equal(schemaAtGrant(evidence({ rows: saying(mark) }), plan, plan.state ?? assert.fail()), 'events-v2');
});
