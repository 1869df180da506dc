import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { dataInSqlite } from './sqlite-data.ts';

test('only rows of the app are data, also in the log, and an unreadable file may have some', async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'idunn-sqlite-'));
  assert.equal(dataInSqlite(join(root.path, 'none'), 'app.db'), null);
  assert.equal(dataInSqlite(root.path, 'app.db'), null);
  using database = new DatabaseSync(join(root.path, 'app.db'));
  database.exec(
    'PRAGMA journal_mode = WAL; CREATE TABLE bird_migrations (n); CREATE TABLE alembic_version AS SELECT 1',
  );
  assert.equal(dataInSqlite(root.path, 'app.db'), null);
  database.exec('INSERT INTO bird_migrations VALUES (1)');
  assert.equal(dataInSqlite(root.path, 'app.db'), 'has rows in its table bird_migrations');
  await writeFile(join(root.path, 'secret.db'), 'encrypted'.repeat(500));
  assert.match(dataInSqlite(root.path, 'secret.db') ?? '', /cannot be read/);
});
