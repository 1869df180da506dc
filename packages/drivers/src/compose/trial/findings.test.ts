import assert from 'node:assert/strict';
import { test } from 'node:test';
import { databaseFindingsSchema } from '@idunn/authority';
import type { PassedTrial } from './after-start.ts';
import { passed, untried } from './findings.ts';

const TRIAL: PassedTrial = {
  data: { bytes: 9, frozenMs: 0, notes: [] },
  copyMs: 60_000,
  startMs: 9_000,
  changedMs: 1_000,
  replayed: null,
  written: ['volumes/db', 'files/uploads'],
  old: { breaks: [], tookMs: 1 },
};
const SETTING = { plan: { route: null }, changed: ['web'], leftOut: new Map(), hostPaths: [] };

test('the gap counts the servers only if the old version breaks, and never the copy', () => {
  const broken = passed({ ...TRIAL, old: { breaks: ['web ended with 1'], tookMs: 1 } }, SETTING);
  assert.equal(broken.expectedGapMs - passed(TRIAL, SETTING).expectedGapMs, 8_000);
  assert.ok(broken.expectedGapMs < TRIAL.copyMs);
  assert.equal(broken.database?.containers?.hasOldSurvived, false);
});

test('the list of changes is empty only if nothing can have changed', () => {
  const changesOf = (written: PassedTrial['written'], leftOut = new Map()) =>
    databaseFindingsSchema.parse(passed({ ...TRIAL, written }, { ...SETTING, leftOut }).database).changes;
  assert.deepEqual(changesOf(TRIAL.written), ['writes to the volume db', 'writes to ./uploads']);
  assert.deepEqual(changesOf(null), []);
  assert.equal(changesOf([]).length, 1);
  assert.equal(changesOf(null, new Map([['web', 'memory']])).length, 1);
  assert.equal(databaseFindingsSchema.parse(untried([], 'x'.repeat(2_000)).database).changes.length, 1);
});

test('a container that was left out gives a warning only if it changed', () => {
  const warningsWithout = (name: string) =>
    passed(TRIAL, { ...SETTING, leftOut: new Map([[name, 'memory']]) }).warnings;
  assert.match(warningsWithout('web')?.join() ?? '', /not rehearsed: web \(for lack of memory\)/);
  assert.equal(warningsWithout('worker'), undefined);
});
