import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdtempDisposableSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { runLocally } from '../testing/local.ts';
import { rebuildIndexes } from './cluster.ts';
import { changedLibraries, librariesIn } from './libraries.ts';
import { PRINT_LIBRARIES } from './scripts.ts';

const noLocales = !existsSync('/usr/share/i18n/locales/en_US') && 'the package locales is not installed';
const [MUSL, GLIBC] = [
  { libc: 'musl', icu: 'ICU 76' },
  { libc: 'glibc 2.41', icu: 'ICU 76' },
];

test('the libraries are read from ldd, and a patch of one is no change', () => {
  const debian = (version: string, icu: number): string =>
    `ldd (Debian GLIBC ${version}) ${version.slice(0, 4)}\n\tlibicuuc.so.${icu} => /lib/libicuuc.so.${icu} (0x7f)`;
  const alpine = 'musl libc (x86_64)\nVersion 1.2.5\n\t/lib/ld-musl-x86_64.so.1 (0x7f)\n\tlibicuuc.so.76 => /usr/lib/x';
  const changes = (...outputs: readonly [string, string]) => {
    const [from, to] = outputs.map(librariesIn);
    return from && to && changedLibraries({ from, to });
  };
  assert.deepEqual(changes(debian('2.36-9+deb12u7', 72), debian('2.36-9+deb12u13', 72)), []);
  assert.deepEqual(changes(debian('2.36-9', 72), debian('2.41-12', 76)), ['libc', 'icu']);
  assert.deepEqual(changes(alpine, debian('2.41-12', 76)), ['libc']);
  assert.deepEqual(changes(alpine, alpine.replace('1.2.5', '1.2.6').replace('76', '78')), ['icu']);
  assert.equal(changes(alpine, 'sh: ldd: not found'), null);
});

const SCHEMA = `CREATE TABLE people (id serial PRIMARY KEY, name text UNIQUE, code text COLLATE "C" UNIQUE);
  CREATE INDEX by_expression ON people (reverse(name));
  INSERT INTO people (name) SELECT chr(65 + n % 26 + 32 * (n % 3 / 2)) || n FROM generate_series(1, 2000) n`;
const FOUND = `SET enable_hashjoin = off; SET enable_mergejoin = off; SET enable_seqscan = off;
  SELECT count(*) FROM people one WHERE (SELECT count(*) FROM people other WHERE other.name = one.name) = 1`;
const INDEX_FILES = `SELECT relname, relfilenode FROM pg_class
  WHERE relkind = 'i' AND relnamespace = 'public'::regnamespace`;
const NAME = "o'dd=shop";

// 15 began to record the library's version for each database.
for (const version of [14, 18]) {
  test(`PostgreSQL ${version} finds its rows again in another sort order`, {
    skip: noPostgres(version) || noLocales,
  }, async (t) => {
    using locales = mkdtempDisposableSync('/tmp/idunn-locales-');
    chmodSync(locales.path, 0o755);
    const sortAs = async (source: string): Promise<void> =>
      void execFileSync('localedef', ['-i', source, '-f', 'UTF-8', join(locales.path, 'en_US.utf8')]);
    // Under this name, musl sorts by code point.
    await sortAs('C');
    process.env['LOCPATH'] = locales.path;
    t.after(() => delete process.env['LOCPATH']);
    await using server = await startPostgres({ version });
    const { hostname, port, username, password } = new URL(server.superuserUrl);
    const login = { PGHOST: hostname, PGPORT: port, PGUSER: username, PGPASSWORD: password };
    const run = runLocally({ ...login, PATH: `${server.bin}:/usr/bin:/bin` });
    const sql = (text: string, PGDATABASE = NAME) => run(['psql', '-XAtq', '-c', text], { variables: { PGDATABASE } });
    const rebuiltBy = async (change: Parameters<typeof rebuildIndexes>[1]): Promise<readonly string[]> => {
      const before = (await sql(INDEX_FILES)).split('\n');
      await rebuildIndexes(run, change);
      const rebuilt = (await sql(INDEX_FILES)).split('\n').filter((row) => !before.includes(row));
      return rebuilt.map((row) => row.replace(/\|.*/, '')).toSorted();
    };
    const own = librariesIn(await run(['sh', '-c', PRINT_LIBRARIES]));
    assert.match(`${own?.libc}, ${own?.icu}`, /^glibc 2\.\d+, ICU \d+$/);

    await sql(`CREATE DATABASE "${NAME}" TEMPLATE template0 LOCALE 'en_US.utf8'`, 'postgres');
    await sql(SCHEMA);
    // conda-forge builds 14 without ICU.
    const ofIcu = version > 14 ? ['by_icu'] : [];
    for (const name of ofIcu) await sql(`CREATE INDEX ${name} ON people (name COLLATE "en-x-icu")`);
    if (version >= 15) await sql("UPDATE pg_database SET datcollversion = '2.17' WHERE datname = current_database()");
    await server.restart(() => sortAs('en_US'));
    assert.notEqual(await sql(FOUND), '2000');

    assert.deepEqual(await rebuiltBy({ from: MUSL, to: GLIBC }), ['by_expression', 'people_name_key']);
    assert.equal(await sql(FOUND), '2000');
    await sql(`CREATE DATABASE copied TEMPLATE "${NAME}"`, 'postgres');
    assert.deepEqual(await rebuiltBy({ from: GLIBC, to: { ...GLIBC, icu: 'ICU 78' } }), ['by_expression', ...ofIcu]);

    await server.restart(() => sortAs('C'));
    await sql('INSERT INTO people (name) SELECT name FROM people ON CONFLICT DO NOTHING');
    const failure = /could not create unique index "people_name_key"$/;
    await assert.rejects(rebuildIndexes(run, { from: GLIBC, to: MUSL }), failure);
  });
}
