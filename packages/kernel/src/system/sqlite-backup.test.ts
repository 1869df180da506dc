import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { backUpDatabase } from './sqlite-backup.ts';

test('a backup of a locked database fails, and succeeds once the lock is gone', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'idunn-backup-'));
  const [from, to] = [join(directory.path, 'from.db'), join(directory.path, 'to.db')];
  using writer = new DatabaseSync(from);
  writer.exec('CREATE TABLE notes (n INTEGER); BEGIN EXCLUSIVE; INSERT INTO notes VALUES (1)');
  using source = new DatabaseSync(from, { readOnly: true });
  await assert.rejects(backUpDatabase(source, to), /database is locked/);

  writer.exec('COMMIT');
  const copying = backUpDatabase(source, to);
  assert.throws(() => writer.exec('BEGIN EXCLUSIVE'), /database is locked/);
  await copying;
  writer.exec('INSERT INTO notes VALUES (2)');
  using copy = new DatabaseSync(to);
  assert.equal(copy.prepare('SELECT count(*) AS n FROM notes').get()?.['n'], 1);
});
