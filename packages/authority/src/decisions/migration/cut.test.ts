import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { evidence, OLD, rows, TARGET } from '../../testing/samples.ts';
import { accepting, CUT, MIGRATION, planWith } from '../testing/migration.ts';
import { fitsCut, schemaAtGrant, whyUnfit } from './cut.ts';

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
    return schemaAtGrant(evidence({ target, rows: seen({ journal }) }), state);
  };
  assert.deepEqual([at('events-v2'), at('events-v1')], ['events-v2', 'events-v1']);
});
