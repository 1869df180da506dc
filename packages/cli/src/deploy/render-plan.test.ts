import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PlanAnswer } from '@idunn/client';
import { prebuiltRows, rootRows, stateChangeRows, upcomingRows } from './render-plan.ts';

const BUILD = `sha256:${'b'.repeat(64)}`;
const FILE = `sha256:${'f'.repeat(64)}`;

/** What `inspect` and `plan` say of a prebuilt target's one artifact. */
function said(build: string | null, ...artifacts: object[]): string[] {
  const plan = { artifacts: [{ id: 'app' }], prebuilt: { artifacts }, source: { authorization: { build } } };
  return prebuiltRows(plan as unknown as PlanAnswer, String).map(([, text]) => text);
}

test('the artifact of a promoted build is not called missing, though nobody brought it here', () => {
  assert.deepEqual(said(BUILD), [`app: taken from the authorized build ${BUILD}; not built here`]);
  assert.deepEqual(said(null), ['app: not brought; idunn up needs --artifact app=…']);
});

test('an artifact that was brought for an authorized build names who brought it', () => {
  const brought = { id: 'app', sha256: FILE, url: null, broughtBy: 'user:ci' };
  assert.deepEqual(said(BUILD, brought), [`app: ${FILE} uploaded by user:ci; not built by Idunn`]);
});

test('a plan says what would happen to the state this time', () => {
  const now = (stateChange: NonNullable<PlanAnswer['stateChange']>) => stateChangeRows({ stateChange })[0]?.[1];
  const migration = { kind: 'migrate' as const, from: 'a/1', to: 'a/3', migrations: [0, 1] };
  assert.equal(now({ migration, refusal: null }), 'a backup, then 2 migrations from a/1 to a/3');
  assert.equal(now({ migration: null, refusal: null }), 'no migration runs');
  assert.deepEqual(stateChangeRows({}), []);
});

test('the next times are shown in the zone of their schedule', () => {
  const times = ['2027-03-27T23:30:00.000Z', '2027-03-28T22:30:00.000Z'];
  const schedule = { cron: '30 0 * * *', timeZone: 'Europe/Oslo', times };
  const next = 'Sun 2027-03-28 00:30, Mon 2027-03-29 00:30 (Europe/Oslo)';
  const rows = upcomingRows({
    upcoming: [
      { kind: 'job', job: 'sweep', ...schedule },
      { kind: 'backup', job: null, ...schedule },
    ],
  });
  assert.deepEqual(rows, [
    ['next runs', `sweep: ${next}`],
    ['backup', `at 30 0 * * *; next ${next}`],
  ]);
});

test('a plan names the folders of [roots]', () => {
  assert.deepEqual(rootRows({ roots: { cache: '/big/home.web.cache' } }), [['root', 'cache: /big/home.web.cache']]);
  assert.deepEqual(rootRows({}), []);
});
