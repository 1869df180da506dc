import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import type { TestContext } from 'node:test';
import { removeTree } from '@idunn/kernel/ownership';
import type { StateStore } from '@idunn/release';
import { sqlAt } from '../backups/testing/postgres.ts';
import { noPostgres, startPostgres } from '../postgres/testing/server.ts';
import { postgresSite } from '../postgres/testing/site.ts';
import { createSqliteLease } from '../sqlite-lease/driver.ts';
import { storeContract } from './testing/contract.ts';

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
}));

storeContract('files', async (t) => ({
  ...inRoot(t, { id: 'uploads', kind: 'files', path: 'uploads' }),
  table: null,
  async add({ root }, name) {
    mkdirSync(join(root, 'uploads'), { recursive: true });
    writeFileSync(join(root, 'uploads', name), name);
  },
  list: async ({ root }) => readdirSync(join(root, 'uploads')).toSorted(),
}));

storeContract(
  'postgres',
  async (t) => {
    const server = await startPostgres();
    const site = postgresSite(t, server);
    t.after(() => server.stop());
    return {
      ...site,
      table: 'db/public.notes',
      reach: ({ url, socket }) => `${url}&host=${encodeURIComponent(dirname(String(socket)))}`,
      add: ({ url }, name) => sqlAt(url, insert(name)),
      list: ({ url }) => sqlAt(url, SELECT),
    };
  },
  noPostgres(),
);
