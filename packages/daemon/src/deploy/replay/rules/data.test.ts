import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CountedFolder, CountedPlace, DataCounts } from '@idunn/authority';
import { data } from './data.ts';
import type { RuleResult } from './rule.ts';

type Sizes = Readonly<Record<string, number>> | null;

const sizesOf = (sizes: Sizes): CountedPlace['before'] =>
  sizes && Object.entries(sizes).map(([name, count]) => ({ name, count }));

function rows(before: Sizes, after: Sizes, more: Partial<CountedPlace> = {}): CountedPlace {
  const use = before === after ? 'untouched' : 'used';
  return { kind: 'sqlite', root: 'data', path: 'app.db', before: sizesOf(before), after: sizesOf(after), use, ...more };
}
const files = (before: Sizes, after: Sizes, more: Partial<CountedPlace> = {}): CountedPlace =>
  rows(before, after, { kind: 'files', path: '', ...more });

/** A small Django site, whose framework has most of the rows. */
const SEEDS = { django_migrations: 40, auth_permission: 60, django_content_type: 15, site: 1 };
const SITE = { ...SEEDS, auth_user: 2, post: 30, comment: 12, tag: 4, django_session: 90 };
const FRESH = { ...SEEDS, auth_user: 0, post: 0, comment: 0, tag: 0, django_session: 0 };
const without = (...names: string[]): NonNullable<Sizes> =>
  Object.fromEntries(Object.entries(SITE).filter(([name]) => !names.includes(name)));

const countsOf = (places: readonly CountedPlace[], more: Partial<DataCounts> = {}): DataCounts => ({
  places,
  folders: [],
  uncounted: [],
  ...more,
});
/** A live version that uses all its data, and changes nothing. */
const keeping = ({ places }: DataCounts): DataCounts =>
  countsOf(places.flatMap((one) => (one.before ? { ...one, after: one.before, use: 'used' } : [])));

function judge(counts: DataCounts, live = keeping(counts)): RuleResult {
  const observed = { target: 'blog', pages: [], candidate: { data: counts } };
  return data.judge(data.suspicion?.(observed) ? { ...observed, live: { data: live } } : observed);
}
const said = (counts: DataCounts, live?: DataCounts): string =>
  judge(counts, live)
    .findings.map(({ severity, text }) => `${severity}: ${text}`)
    .join('\n');
const saidOf = (...places: CountedPlace[]): string => said(countsOf(places));

const SOUND: Readonly<Record<string, readonly CountedPlace[]>> = {
  'empties sessions, queues and logs': [
    rows({ ...SITE, jobQueue: 9e3, audit_log: 500 }, { ...SITE, django_session: 0 }),
  ],
  'renames every table': [rows(SITE, Object.fromEntries(Object.entries(SITE).map(([name, n]) => [`v2_${name}`, n])))],
  'splits a table': [rows(SITE, { ...without('post'), article: 20, page: 10 })],
  'merges tables': [rows(SITE, { ...without('comment'), tag: 0, post: 46 })],
  'drops a small table': [rows(SITE, without('tag'))],
  'squashes its migrations': [rows(SITE, { ...SITE, django_migrations: 1 })],
  'moves its database': [rows(SITE, null), rows(null, SITE, { path: 'db/app.db' })],
  'copies its database and leaves the old one': [rows(SITE, SITE), rows(null, SITE, { path: 'v2.db' })],
  'adds a database for another purpose': [rows(SITE, SITE), rows(null, { ...SEEDS, mail: 0 }, { path: 'mail.db' })],
  'adds a second database beside a used one': [rows(SITE, { ...SITE }), rows(null, FRESH, { path: 'test.db' })],
  'rebuilds its search index': [rows(SITE, SITE), rows({ words: 5e3 }, null, { path: 'search.db' })],
  'moves files': [files({ uploads: 80, '': 2 }, { 'media/originals': 80, '': 2 })],
  'empties a cache volume': [files({ '': 80 }, {}, { root: 'model-cache' })],
  'renames its server': [rows(SITE, SITE, { use: 'retired' }), rows(null, SITE, { root: 'postgres' })],
  'changes a table that is too large to count': [
    { ...rows({ post: 20_000 }, {}), after: [{ name: 'post', count: 4_000, estimate: 4_500 }] },
  ],
};
for (const [what, places] of Object.entries(SOUND)) {
  test(`a version that ${what} raises no suspicion`, () => {
    assert.equal(data.suspicion?.({ target: 'blog', pages: [], candidate: { data: countsOf(places) } }), null);
  });
}

test('it stops if nearly all rows or files are gone', () => {
  assert.equal(
    saidOf(rows(SITE, FRESH)),
    'stop: On a copy, the new version loses nearly all rows of app.db in data: post (30 → 0 rows), ' +
      'comment (12 → 0 rows), tag (4 → 0 rows), auth_user (2 → 0 rows).',
  );
  assert.match(saidOf(rows(SITE, null)), /^stop: .*post \(30 rows, now gone\)/);
  assert.match(saidOf(rows({ notes: 3 }, { notes: 0 })), /^stop/);
  assert.match(saidOf(files({ uploads: 80, '': 2 }, { '': 2 })), /^stop: .* files of data: uploads\/ \(80 → 0 files\)/);
});

test('it only warns of a cascading delete, a summed-up table, a small database and files that may be rows now', () => {
  assert.equal(
    saidOf(rows(SITE, { ...without('post'), entry: 30, comment: 0 })),
    'warning: On a copy, the new version loses rows of app.db in data: comment (12 → 0 rows).',
  );
  assert.match(saidOf(rows({ ...SITE, sample: 9e3 }, { ...SITE, sample: 90 })), /^warning: .*\(9,000 → 90 rows\)\.$/);
  assert.match(saidOf(rows(SITE, SITE), rows({ feed: 5 }, null, { path: 'feeds.db' })), /^warning/);
  assert.match(saidOf(files({ notes: 40 }, {}), rows(null, { notes: 40 })), /^warning/);
  assert.equal(saidOf(rows(SITE, { ...SITE, comment: 0 }, { hasOwnWarning: true })), '');
});

test('a backup that the version makes hides no loss, but a database that it sets aside only warns', () => {
  const backup = rows(null, SITE, { path: 'app.db.backup-1' });
  assert.match(saidOf(rows(SITE, FRESH), backup), /^stop: .*loses nearly all rows of app.db/);
  assert.match(saidOf(rows(SITE, null), backup), /^warning: .*loses rows of app.db/);
  assert.equal(saidOf(rows(SITE, { ...SITE }), backup), '');
});

test('it stops at a second, empty database, also of another kind', () => {
  const server = rows(SITE, SITE, { kind: 'server', root: 'db', path: 'blog' });
  const begun = rows(null, FRESH, { root: 'web', path: 'app/db.sqlite3', isInContainer: true });
  assert.equal(
    saidOf(server, begun),
    'stop: On a copy, the new version begins a second, empty database: /app/db.sqlite3 in the container web. ' +
      'It does not use blog in db, which has 49 rows.',
  );
  assert.match(said(countsOf([server, begun], { addsPrograms: true })), /^warning/);
  const tenants = ['a', 'b', 'c'].map((path) => ({ ...server, path }));
  assert.match(saidOf(...tenants, begun), /^warning/);
});

test('a database that the version avoids stops it only if the live version uses it on a copy', () => {
  const counts = countsOf([rows(SITE, SITE, { use: 'avoided' })]);
  assert.match(said(counts), /^stop: On a copy, the new version does not open app.db in data, which has 49 rows/);
  assert.equal(said(counts, countsOf([rows(SITE, SITE)])), '');
});

test('it stops at a second folder, unless there is one for each user', () => {
  const old: CountedFolder = { root: 'data', path: '', isNew: false, names: ['a', 'b', 'c', 'flows'], files: 9 };
  const begun = {
    root: 'web',
    path: 'app',
    isInContainer: true,
    isNew: true,
    names: ['a', 'b', 'c'],
    files: 5,
  } as const;
  const sizes = { '': 9 };
  const places = [files(sizes, sizes)];
  assert.match(said(countsOf(places, { folders: [old, begun] })), /^stop: .*folder: \/app in the container web\./);
  assert.equal(said(countsOf(places, { folders: [old, { ...old, path: 'ann' }, begun] })), '');
});

test('behaviour that the live version shares is no finding, and without that version nothing stops', () => {
  for (const counts of [
    countsOf([rows(SITE, FRESH)]),
    countsOf([rows(SITE, SITE), rows(null, FRESH, { path: 'x' })]),
  ]) {
    assert.equal(said(counts, counts), '');
    const unread = countsOf([], { uncounted: [{ root: 'data', path: 'app.db' }] });
    assert.match(
      said(counts, unread),
      /^warning: .* The live version was not compared: its data could not be counted\.$/,
    );
    const [alone] = data.judge({
      target: 'blog',
      pages: [],
      candidate: { data: counts },
      whyNoLive: 'it hung',
    }).findings;
    assert.equal(alone?.severity, 'warning');
  }
});

test('the summary claims only what was counted', () => {
  const [site, uploads] = [rows(SITE, SITE), files({ uploads: 3 }, { uploads: 3 })];
  assert.equal(judge(countsOf([site, uploads])).covered, 'rows and files are all there');
  const uncounted = [{ root: 'redis', path: '' }];
  assert.equal(judge(countsOf([uploads], { uncounted })).covered, 'files are all there (not counted: redis)');
  assert.equal(judge(countsOf([], { uncounted })).covered, 'not counted: redis');
  assert.equal(judge(countsOf([])).covered, undefined);
  const smaller = judge(countsOf([rows(SITE, { ...SITE, post: 29 })]));
  assert.equal(smaller.covered, 'counted rows, of which 1 table or folder shrank or moved');
});

test('the summary does not hide an emptied table with a passing name, or one that was too large to count', () => {
  const board = rows({ ...SITE, jobs: 500 }, { ...SITE, jobs: 0 });
  assert.equal(judge(countsOf([board])).covered, 'rows are all there, except in jobs');
  const large = [{ name: 'post', count: 10_000, estimate: 2e6 }];
  assert.equal(
    judge(countsOf([rows({}, {}, { before: large, after: large })])).covered,
    'rows are all there (too large to count in full: 1 table or folder)',
  );
});

test('the report leads with findings, is bounded, and masks the names of people', () => {
  const many = Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`table${at}`, 1_000]));
  const places = [rows(many, many), files({ 'alice/photos': 50, bob: 60 }, { bob: 60 })];
  const { counts = [], findings } = judge(countsOf(places));
  assert.deepEqual(counts[0], {
    place: 'data',
    name: '***/photos/',
    unit: 'files',
    before: 50,
    after: null,
    rule: 'data',
  });
  assert.equal(counts.length, 60);
  assert.doesNotMatch(JSON.stringify([counts, findings]), /alice|bob/);
});
