import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import type { TestContext } from 'node:test';
import type { StateStore } from '@idunn/config';
import { removeTree } from '@idunn/kernel/ownership';
import { runProgram } from '@idunn/kernel/postgres';
import { sqlAt } from '../backups/testing/postgres.ts';
import { connect } from '../postgres/connection.ts';
import { noPostgres, startPostgres } from '../postgres/testing/server.ts';
import { postgresSite } from '../postgres/testing/site.ts';
import { POSTGRES_SITUATIONS } from '../postgres/testing/situations.ts';
import { createSqliteLease } from '../sqlite-lease/driver.ts';
import { storeContract } from './testing/contract.ts';
import { SQLITE_SITUATIONS } from './testing/sqlite-situations.ts';

const insert = (name: string): string =>
  `CREATE TABLE IF NOT EXISTS notes (name text); INSERT INTO notes VALUES ('${name}')`;
const SELECT = 'SELECT name FROM notes ORDER BY name';

function inRoot(t: TestContext, store: StateStore) {
  const [root, lease] = [mkdtempSync(join(tmpdir(), 'idunn state ')), createSqliteLease()];
  t.after(() => lease.close().then(() => removeTree(root)));
  const about = { stateId: 'shop', schema: 'v1', accepts: ['v1'], lease: 'file', fence: 'tree-empty' } as const;
  return { state: { ...about, root, stores: [store] }, lease, servers: {} };
}

storeContract('sqlite', async (t) => ({
  ...inRoot(t, { id: 'db', kind: 'sqlite', path: 'app.db' }),
  table: 'db/notes',
  async add({ root }, name) {
    using database = new DatabaseSync(join(root, 'app.db'));
    database.exec(insert(name));
  },
  async list({ root }) {
    using database = new DatabaseSync(join(root, 'app.db'));
    return database
      .prepare(SELECT)
      .all()
      .map((row) => row['name']);
  },
  situations: SQLITE_SITUATIONS,
  async run({ root }, script) {
    using database = new DatabaseSync(join(root, 'app.db'));
    database.exec(script);
  },
  async content({ root }) {
    using database = new DatabaseSync(join(root, 'app.db'));
    const all = (query: string) => database.prepare(query).all();
    const columns = all(`SELECT t.name AS owner, c.name FROM sqlite_schema t, pragma_table_xinfo(t.name) c
      WHERE t.type = 'table'`) as Record<'owner' | 'name', string>[];
    const values = columns.flatMap(({ owner, name }) =>
      all(`SELECT rowid, quote(${name}), hex(${name}) FROM ${owner}`),
    );
    const rows = [...all('SELECT sql FROM sqlite_schema'), ...all('PRAGMA user_version'), ...values];
    return rows.map((row) => JSON.stringify(row));
  },
}));

const inUploads = (root: string, script: string): string =>
  execFileSync('sh', ['-ec', script], { cwd: join(root, 'uploads'), encoding: 'utf8' });

storeContract('files', async (t) => ({
  ...inRoot(t, { id: 'uploads', kind: 'files', path: 'uploads' }),
  table: null,
  async add({ root }, name) {
    mkdirSync(join(root, 'uploads'), { recursive: true });
    writeFileSync(join(root, 'uploads', name), name);
  },
  list: async ({ root }) => readdirSync(join(root, 'uploads')).toSorted(),
  situations: {
    types: {
      owner: 'mkdir empty; echo 1 > tool; chmod 750 tool; ln -s tool link',
      damage: 'rm -r empty link; : > tool',
    },
    'large values': { owner: 'truncate -s 9M scan; echo end >> scan' },
    'character sets': { owner: "echo 1 > '😀 é'" },
    'broken objects': { owner: 'ln -s gone dangling', damage: 'touch gone' },
  },
  run: async ({ root }, script) => inUploads(root, script),
  content: async ({ root }) =>
    inUploads(root, String.raw`find . -mindepth 1 -printf '%p %M %l\n' -type f -exec cksum {} +`).split('\n'),
}));

storeContract(
  'postgres',
  async (t) => {
    const server = await startPostgres();
    const site = postgresSite(t, server, { state: { stateId: 'orders' } });
    t.after(() => server.stop());
    await sqlAt(server.superuserUrl, "CREATE ROLE reports LOGIN PASSWORD 'reports'");
    const superuser = server.superuserUrl.replace(/postgres$/, 'orders');
    const dump = (...words: string[]) => runProgram(join(server.bin, 'pg_dump'), [...words, superuser]);
    return {
      ...site,
      table: 'db/public.notes',
      reach: ({ url, socket }) => `${url}&host=${encodeURIComponent(dirname(String(socket)))}`,
      add: ({ url }, name) => sqlAt(url, insert(name)),
      list: ({ url }) => sqlAt(url, SELECT),
      situations: POSTGRES_SITUATIONS,
      run: ({ url }, script, who) => sqlAt(who === 'owner' ? url : superuser, script),
      content: async () => (await dump('--create')).split('\n').filter((line) => !/^\\(?:un)?restrict /.test(line)),
      vendorDumps: async () => [await dump()],
      blockUndo: () => connect(superuser).then((session) => () => session.close()),
    };
  },
  noPostgres(),
);
