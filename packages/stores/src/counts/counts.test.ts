import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  linkSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import * as fc from 'fast-check';
import { compareLooks, withLowerBefore } from './compare.ts';
import { lookAtRoot, type RootLook } from './root.ts';
import { countSqlite } from './sqlite-rows.ts';
import { endFullCountsAtOnce, isSurelySmaller } from './testing/large.ts';

const NEVER = new AbortController().signal;

function directory(t: TestContext, files: readonly string[] = []): string {
  const base = mkdtempSync(join(tmpdir(), 'idunn-counts-'));
  t.after(() => rmSync(base, { recursive: true, force: true }));
  for (const file of files) {
    mkdirSync(dirname(join(base, file)), { recursive: true });
    writeFileSync(join(base, file), file);
  }
  return base;
}

const insert = (table: string, rows: number, bytes = 10): string =>
  `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${rows})
   INSERT INTO ${table} SELECT i, zeroblob(${bytes}) FROM n WHERE i <= ${rows};`;

function database(file: string, rows: number, pragmas = ''): DatabaseSync {
  const made = new DatabaseSync(file);
  made.exec(
    `PRAGMA synchronous = OFF; ${pragmas}; CREATE TABLE notes (id PRIMARY KEY, body); ${insert('notes', rows)}`,
  );
  return made;
}

const look = (base: string, earlier?: RootLook): Promise<RootLook> =>
  lookAtRoot({ name: 'data', base, path: '.' }, NEVER, earlier);
const filesIn = ({ readings }: RootLook): unknown =>
  Object.fromEntries(readings.at(-1)?.sizes?.map(({ name, count }) => [name, count]) ?? []);

test('the rows read from the bytes are those that SQLite counts', async (t) => {
  const base = directory(t);
  const table = fc.record({ rows: fc.nat(300), bytes: fc.nat(100), hasRowid: fc.boolean(), deletesEach: fc.nat(4) });
  const settings = fc.record({
    page_size: fc.constantFrom(1_024, 4_096, 65_536),
    encoding: fc.constantFrom("'UTF-8'", "'UTF-16le'", "'UTF-16be'"),
    auto_vacuum: fc.constantFrom('NONE', 'FULL'),
    journal_mode: fc.constantFrom('DELETE', 'PERSIST', 'WAL'),
    wal_autocheckpoint: fc.constantFrom(0, 7),
  });
  let made = 0;
  const property = fc.property(settings, fc.array(table, { maxLength: 30 }), async (pragmas, tables) => {
    const file = join(base, String(made++));
    using own = new DatabaseSync(file);
    for (const [name, value] of Object.entries({ synchronous: 'OFF', ...pragmas }))
      own.exec(`PRAGMA ${name} = ${value}`);
    const expected = tables.map(({ rows, bytes, hasRowid, deletesEach }, at) => {
      const quoted = `"odd ""名"";\n${at}"`;
      const comment = `/* ${'long '.repeat(bytes * 10)} */`;
      own.exec(`CREATE TABLE ${quoted} (id PRIMARY KEY, ${comment} body) ${hasRowid ? '' : 'WITHOUT ROWID'}`);
      own.exec(`${insert(quoted, rows, bytes)} DELETE FROM ${quoted} WHERE id % ${deletesEach} = 0`);
      return { name: `odd "名";\n${at}`, count: own.prepare(`SELECT count(*) AS n FROM ${quoted}`).get()?.['n'] };
    });
    if (tables.length > 0) assert.deepEqual(new Set(await countSqlite(file, NEVER)), new Set(expected));
  });
  await fc.assert(property, { numRuns: 30, seed: 1 });
});

test('a locked database is counted without its open transaction, and no file changes', async (t) => {
  const base = directory(t);
  using own = database(join(base, 'app'), 50, 'PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL');
  own.exec(`CREATE VIRTUAL TABLE words USING fts5(body, content = ''); PRAGMA cache_size = 1`);
  own.exec(`BEGIN; DELETE FROM notes; ${insert('notes', 500, 1_000)}`);
  const stamps = (): unknown => readdirSync(base).map((name) => [name, lstatSync(join(base, name)).ctimeMs]);
  const before = stamps();
  assert.deepEqual((await look(base)).readings[0]?.sizes, [{ name: 'notes', count: 50 }]);
  assert.deepEqual(stamps(), before);
});

test('a half-written, cut or circular database is not counted', async (t) => {
  const base = directory(t);
  const file = join(base, 'app.db');
  using own = database(file, 2_000);
  const bytes = readFileSync(file);
  writeFileSync(join(base, 'cut.db'), bytes.subarray(0, 8_192));
  // Page 2 is the table's root. Its first child becomes itself.
  bytes.writeUInt32BE(2, 4_096 + bytes.readUInt16BE(4_096 + 12));
  writeFileSync(join(base, 'circle.db'), bytes);
  own.exec(`PRAGMA cache_size = 1; BEGIN; UPDATE notes SET body = zeroblob(500)`);
  const seen = await look(base);
  assert.deepEqual(
    compareLooks(seen, seen).uncounted.map(({ path }) => path),
    ['app.db', 'circle.db', 'cut.db'],
  );
});

test('a large table and a large tree give a lower bound and an estimate', async (t) => {
  const base = directory(t, ['few/a', ...Array.from({ length: 1_000 }, (_, at) => `many/${at}/file`)]);
  using own = database(join(base, 'app.db'), 0);
  own.exec(insert('notes', 20_000, 200));
  const [rows, files] = (await look(base)).readings.map(({ sizes }) => sizes?.at(-1));
  assert.ok(rows && rows.count < 10_000 && Math.abs((rows.estimate ?? 0) - 20_000) < 10_000, JSON.stringify(rows));
  assert.ok(files && files.count < 1_000 && files.estimate === 1_000, JSON.stringify(files));
});

test('links, pipes, caches and the files of a server are not counted', async (t) => {
  const outside = directory(t, ['secret/file']);
  database(join(outside, 'other.db'), 5).close();
  const base = directory(t, ['a', 'app.log', 'up/x/1', 'up/x/deep/2', 'up/cache/3', 'pg/PG_VERSION', 'pg/base/1']);
  symlinkSync(outside, join(base, 'out'));
  symlinkSync(join(outside, 'other.db'), join(base, 'linked.db'));
  execFileSync('mkfifo', [join(base, 'pipe.db')]);
  writeFileSync(Buffer.from(`${base}/up/\xff.db`, 'latin1'), '');
  const seen = await look(base);
  assert.deepEqual(filesIn(seen), { '': 1, up: 1, 'up/x': 2 });
  assert.deepEqual(seen.engines, [{ path: 'pg', engine: 'postgres' }]);
  assert.equal(seen.readings.length, 1);
  const through = await lookAtRoot({ name: 'data', base, path: 'out/secret' }, NEVER);
  assert.equal(through.readings[0]?.sizes, null);
});

test('two looks tell a used database from an untouched, a deleted and a new one', async (t) => {
  const base = directory(t);
  for (const name of ['gone', 'idle', 'linked', 'read'])
    database(join(base, name), 5, name === 'read' ? 'PRAGMA journal_mode = WAL' : '').close();
  const before = await look(base);
  copyFileSync(join(base, 'gone'), join(base, 'new'));
  for (const name of ['gone', 'linked']) rmSync(join(base, name));
  symlinkSync('idle', join(base, 'linked'));
  using reader = new DatabaseSync(join(base, 'read'));
  reader.exec('SELECT * FROM notes');
  const { places, uncounted } = compareLooks(before, await look(base, before));
  assert.deepEqual(
    places.map((one) => [one.path, one.use, one.before?.[0]?.count, one.after?.[0]?.count]),
    [
      ['gone', 'used', 5, undefined],
      ['idle', 'untouched', 5, 5],
      ['read', 'used', 5, 5],
      ['new', 'used', undefined, 5],
    ],
  );
  assert.deepEqual(uncounted, [{ root: 'data', path: 'linked' }]);
});

test('static files, plugins and backups are counted, except for what a build makes', async (t) => {
  const built = ['static/app.js', 'static/css/a.css.gz', 'static/logo.5af66c1b1797.png'];
  const base = directory(t, [...built, 'static/ann.jpg', 'static/uploads/1.js', 'plugins/a.jar', 'backups/a.bak']);
  database(join(base, 'backups/app.db'), 5).close();
  const seen = await look(base);
  assert.deepEqual(filesIn(seen), { static: 1, 'static/uploads': 1, plugins: 1, backups: 2 });
  assert.equal(seen.readings.length, 1);
});

test('for a comparison, large tables and folders are counted to their end', async (t) => {
  const base = directory(t, ['flat/first', ...Array.from({ length: 1_100 }, (_, at) => `many/${at}/file`)]);
  for (let at = 0; at < 10_050; at++) linkSync(join(base, 'flat/first'), join(base, `flat/${at}`));
  using own = database(join(base, 'app.db'), 0);
  own.exec(insert('notes', 20_000, 200));
  const { readings } = await lookAtRoot({ name: 'data', base, path: '.', countsAll: true }, NEVER);
  assert.deepEqual(
    readings.flatMap(({ sizes }) => sizes),
    [
      { name: 'notes', count: 20_000 },
      { name: 'flat', count: 10_051 },
      { name: 'many', count: 1_100 },
    ],
  );
});

const lookInFull = (base: string, earlier?: RootLook): Promise<RootLook> =>
  lookAtRoot({ name: 'data', base, path: '.', countsAll: true }, NEVER, earlier);

test('a sample tells a huge SQLite table that has lost most rows from one that was rebuilt', async (t) => {
  endFullCountsAtOnce(t);
  const base = directory(t);
  using own = database(join(base, 'app.db'), 0, 'PRAGMA page_size = 512');
  // The first rows are the smallest, so they say little about the others.
  own.exec(`CREATE TABLE sales (id, body); ${insert('sales', 20_000, 1)} ${insert('sales', 80_000, 100)}`);
  const before = await lookInFull(base);
  async function hasShrunkBy(statement: string): Promise<boolean> {
    own.exec(statement);
    const [place] = compareLooks(before, await lookInFull(base, before)).places;
    return isSurelySmaller(place, 'sales');
  }
  assert.equal(await hasShrunkBy('UPDATE sales SET body = zeroblob(60); VACUUM'), false);
  assert.equal(await hasShrunkBy('DELETE FROM sales WHERE rowid > 30000'), true);
});

test('a sample shows that a folder too large to count has lost most files, and not that they have moved', async (t) => {
  endFullCountsAtOnce(t);
  const paths = Array.from({ length: 1_800 }, (_, at) => `${at % 30}/${at}/file`);
  const base = directory(
    t,
    paths.map((path) => `uploads/${path}`),
  );
  const before = await lookInFull(base);
  const compared = async () => compareLooks(before, await lookInFull(base, before)).places[0];
  assert.equal((await compared())?.after?.[0]?.bounds, undefined);

  for (let at = 0; at < 30; at++) renameSync(join(base, `uploads/${at}`), join(base, `uploads/v${at}`));
  assert.equal(isSurelySmaller(await compared(), 'uploads'), false);
  // The files that a count reaches first are all still there.
  for (const path of paths) if (!/^1[0-7]\//.test(path)) rmSync(join(base, `uploads/v${path}`));
  assert.equal(isSurelySmaller(await compared(), 'uploads'), true);
});

test('a second reading of the live files takes those that have gone since out of the count before', async (t) => {
  const [live, copy] = [directory(t, ['up/a', 'up/b', 'up/c', 'old/d']), directory(t, ['up/a'])];
  const before = await look(live);
  for (const path of ['up/c', 'old/d']) rmSync(join(live, path));
  const { places } = withLowerBefore(compareLooks(before, await look(copy)), (await look(live)).readings);
  assert.deepEqual(places[0]?.before, [
    { name: 'old', count: 0 },
    { name: 'up', count: 2 },
  ]);
});
