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
    .findings.map(({ severity, text, questions }) => `${questions ? 'asks' : severity}: ${text}`)
    .join('\n');
const saidOf = (...places: CountedPlace[]): string => said(countsOf(places));

const SOUND: Readonly<Record<string, readonly CountedPlace[]>> = {
  'empties sessions, queues and logs': [
    rows({ ...SITE, jobQueue: 9e3, error_logs: 500 }, { ...SITE, django_session: 0 }),
  ],
  'renames every table': [rows(SITE, Object.fromEntries(Object.entries(SITE).map(([name, n]) => [`v2_${name}`, n])))],
  'splits a table': [rows(SITE, { ...without('post'), article: 20, page: 10 })],
  'merges tables': [rows(SITE, { ...without('comment'), tag: 0, post: 46 })],
  'drops a table of one row': [rows(SITE, without('site'))],
  'drops some settings': [rows({ ...SITE, wp_options: 200 }, { ...SITE, wp_options: 180 })],
  'moves some rows to a new table': [rows(SITE, { ...SITE, post: 20, page: 10, country: 200 })],
  'deletes a marker': [files({ '': 4, uploads: 9 }, { '': 3, uploads: 9 })],
  'replaces a plugin': [files({ 'plugins/a-1': 40 }, { 'plugins/a-2': 55 })],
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

const consentsFor = (...places: CountedPlace[]): string[] =>
  judge(countsOf(places)).findings.flatMap(({ questions = [] }) => questions.map(({ consent }) => consent));

test('it asks if nearly all rows or files are gone', () => {
  assert.equal(
    saidOf(rows(SITE, FRESH)),
    'asks: On a copy, the new version loses nearly all rows of app.db in data: post (30 → 0 rows), ' +
      'comment (12 → 0 rows), tag (4 → 0 rows), auth_user (2 → 0 rows).',
  );
  assert.match(saidOf(rows(SITE, null)), /^asks: .*post \(30 rows, now gone\)/);
  assert.match(saidOf(files({ uploads: 80, '': 2 }, { '': 2 })), /^asks: .* files of data: uploads\/ \(80 → 0 files\)/);
  assert.deepEqual(consentsFor(files({ '': 1 }, {})), ['loss:data/.']);
  const many = Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`table${at}`, 9]));
  assert.deepEqual(consentsFor(rows(many, null)), ['loss:data/app.db']);
});

test('it asks about each table or folder that is emptied, dropped or much smaller', () => {
  assert.deepEqual(consentsFor(rows(SITE, { ...without('post'), entry: 30, comment: 0 })), ['loss:comment']);
  assert.deepEqual(consentsFor(rows(SITE, { ...without('tag'), site: 0 })), ['loss:site', 'loss:tag']);
  assert.deepEqual(consentsFor(rows({ ...SITE, sample: 9e3 }, { ...SITE, sample: 7e3 })), ['loss:sample']);
  assert.deepEqual(consentsFor(files({ invoices: 20, photos: 100 }, { photos: 100 })), ['loss:data/invoices']);
  for (const name of ['job_applications', 'audit_log'])
    assert.deepEqual(consentsFor(rows({ ...SITE, [name]: 4 }, { ...SITE, [name]: 0 })), [`loss:${name}`]);
});

test('it asks about any loss of users’ rows or files, whatever else has grown', () => {
  const shop = { ...SITE, customer: 150 };
  for (const customer of [0, 80, 149])
    assert.deepEqual(consentsFor(rows(shop, { ...shop, customer, country: 200 })), ['loss:customer']);
  assert.deepEqual(consentsFor(rows(shop, { ...SITE, client: 140 })), ['loss:customer']);
  assert.deepEqual(consentsFor(files({ photos: 150 }, { photos: 149, resized: 300 })), ['loss:data/photos']);
  assert.deepEqual(consentsFor(files({ photos: 9, a: 99 }, { static: 300, a: 99 })), ['loss:data/photos']);
  for (const root of ['backups', 'plugins', 'static'])
    assert.deepEqual(consentsFor(files({ '': 30 }, { '': 20 }, { root })), [`loss:${root}/.`]);
});

test('the live version’s run excuses what shrinks by itself, and no more', () => {
  const run = (before: number, after: number): DataCounts =>
    countsOf([rows({ reading: before }, { reading: after }, { kind: 'server' })]);
  // Both prune 50 rows, and users have added 3 between the two copies.
  assert.equal(said(run(1_000, 950), run(1_003, 953)), '');
  assert.match(said(run(1_000, 940), run(1_003, 953)), /^asks/);
  // Users deleted two rows between the count and the copy, and have added others since.
  assert.equal(said(run(1_000, 998), run(1_020, 1_020)), '');
  assert.match(said(run(1_000, 980), run(1_020, 1_020)), /^asks/);
});

test('two copies may differ in what has expired, but that excuses no emptied table', () => {
  const run = (before: number, after: number): DataCounts => countsOf([rows({ invite: before }, { invite: after })]);
  assert.equal(said(run(100, 95), run(100, 98)), '');
  assert.match(said(run(100, 95), run(100, 100)), /^asks/);
  assert.match(said(run(100, 80), run(100, 98)), /^asks/);
  assert.match(said(run(4, 0), run(4, 3)), /^asks/);
});

/** A number in a list is an estimate from a sample. */
type LargeSizes = Readonly<Record<string, number | readonly [number]>>;

function large(...sides: readonly [LargeSizes, LargeSizes]): CountedPlace {
  const [before = null, after = null] = sides.map((sizes) =>
    Object.entries(sizes).map(([name, size]) => {
      if (typeof size === 'number') return { name, count: size };
      const [estimate] = size;
      return { name, count: 10_000, estimate, bounds: { least: estimate / 1.4, most: estimate * 1.4 } };
    }),
  );
  return rows({}, {}, { kind: 'server', before, after });
}

test('it asks if a table that is too large to count has lost most of its rows', () => {
  assert.match(saidOf(large({ sale: [98_765_432] }, { sale: 2e6 })), /sale \(about 99,000,000 → 2,000,000 rows\)/);
  for (const [before, after] of [
    [{ sale: [1e8] }, { sale: [4e7] }],
    [{ sale: 3e7 }, { sale: [1e7] }],
    [{ sale: [1e8] }, { postcode: 50_000 }],
    [{ sale: [9e7], post: [1e8] }, { article: [1e8] }],
  ] as const)
    assert.deepEqual(consentsFor(large(before, after)), ['loss:sale']);
});

test('an estimate that is off, or a large table that moves, raises no suspicion', () => {
  for (const [before, after] of [
    [{ sale: [1.2e8] }, { sale: [8e7] }],
    [{ sale: 3e7 }, { sale: [2.5e7] }],
    [{ sale: [1.2e8] }, { purchase: 1e8 }],
    [{ sale: 1e8 }, { purchase: [8e7] }],
    [{ sale: 1e8 }, { sale: 0, purchase: [8e7] }],
    [{ sale: [1e8] }, { sale: [2e7], archived: [8e7] }],
    [
      { sale: [1e8], archived: [2e7] },
      { sale: 9, archived: [1.1e8] },
    ],
  ] as const) {
    const candidate = { data: countsOf([large(before, after)]) };
    assert.equal(data.suspicion?.({ target: 'blog', pages: [], candidate }), null, JSON.stringify(after));
  }
});

test('the live version’s run excuses as much of a large table as it loses itself', () => {
  const run = (after: number): DataCounts => countsOf([large({ sale: [1e8] }, { sale: [after] })]);
  assert.equal(said(run(3e7), run(3.3e7)), '');
  assert.match(said(run(1e6), run(3.3e7)), /^asks/);
});

test('sessions and log entries that a start adds explain no loss', () => {
  const after = { ...SITE, tag: 0, django_session: 99, audit_log: 9 };
  assert.deepEqual(consentsFor(rows({ ...SITE, audit_log: 1 }, after)), ['loss:tag']);
});

test('a consent covers one thing, and shows no token', () => {
  const other = rows(SITE, SITE, { path: 'blog.db' });
  assert.deepEqual(consentsFor(rows(SITE, { ...SITE, tag: 0 }), other), ['loss:data/app.db/tag']);
  const { findings } = judge(countsOf([files({ a8Kx2qz: 5, zq7Xw9k: 5, photos: 99 }, { photos: 99 })]));
  assert.equal(new Set(findings[0]?.questions?.map(({ consent }) => consent)).size, 2);
  assert.doesNotMatch(JSON.stringify(findings), /a8Kx2|zq7X/);
});

test('a backup that the version makes hides no loss', () => {
  const backup = rows(null, SITE, { path: 'app.db.backup-1' });
  assert.match(saidOf(rows(SITE, FRESH), backup), /^asks: .*loses nearly all rows of app.db/);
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

test('behaviour that the live version shares is no finding, and without that version only a loss stops', () => {
  for (const [counts, alone] of [
    [countsOf([rows(SITE, FRESH)]), 'asks'],
    [countsOf([rows(SITE, SITE), rows(null, FRESH, { path: 'x' })]), 'warning'],
  ] as const) {
    assert.equal(said(counts, counts), '');
    const unread = countsOf([], { uncounted: [{ root: 'data', path: 'app.db' }] });
    assert.match(said(counts, unread), new RegExp(`^${alone}: .* was not compared: its data could not be counted\\.$`));
  }
});

test('the summary claims only what was counted', () => {
  const [site, uploads] = [rows(SITE, SITE), files({ uploads: 3 }, { uploads: 3 })];
  assert.equal(judge(countsOf([site, uploads])).covered, 'rows and files are all there');
  const uncounted = [{ root: 'redis', path: '' }];
  assert.equal(judge(countsOf([uploads], { uncounted })).covered, 'files are all there (not counted: redis)');
  assert.equal(judge(countsOf([], { uncounted })).covered, 'not counted: redis');
  assert.equal(judge(countsOf([])).covered, undefined);
  const smaller = judge(countsOf([rows(SITE, without('site'))]));
  assert.equal(smaller.covered, 'counted rows, of which 1 table or folder shrank or moved');
});

test('the summary does not hide an emptied table with a passing name, or one that was too large to count', () => {
  const board = rows(SITE, { ...SITE, django_session: 0 });
  assert.equal(judge(countsOf([board])).covered, 'rows are all there, except in django_session');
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
  assert.doesNotMatch(JSON.stringify([counts, findings.map(({ text }) => text)]), /alice|bob/);
});

test('a folder of the machine is a cache only by its own name', () => {
  const suspicionAt = (root: string) =>
    data.suspicion?.({ target: 'blog', pages: [], candidate: { data: countsOf([files({ '': 80 }, {}, { root })]) } });
  assert.ok(suspicionAt('/mnt/cache/appdata/blog'));
  assert.equal(suspicionAt('/srv/blog/cache'), null);
});
