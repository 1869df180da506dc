import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { startKeeper } from './start-watchdog.ts';

test('the keeper makes a closed WAL database in a store of files readable', async (t) => {
  await using store = await mkdtempDisposable(join(tmpdir(), 'idunn-keeper-'));
  await mkdir(join(store.path, 'db'));
  const file = join(store.path, 'db/notes');
  const database = new DatabaseSync(file);
  database.exec('PRAGMA journal_mode = WAL; CREATE TABLE notes (id)');
  database.close();
  assert.equal(existsSync(`${file}-shm`), false);
  const groups = { unified: [], legacy: [] };
  const keeper = await startKeeper({ groups, databases: [], directories: [store.path], runs: null });
  assert.ok(keeper.ok);
  t.after(keeper.value.dismiss);
  assert.ok(existsSync(`${file}-shm`) && existsSync(`${file}-wal`));
});
