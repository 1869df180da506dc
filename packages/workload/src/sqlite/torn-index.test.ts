import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { makeStore, scratch } from '../testing/authority.ts';
import { retryTornIndex } from './torn-index.ts';

const WRITER = `const database = new (require('node:sqlite').DatabaseSync)(process.argv[1], { timeout: 5000 });
database.exec('PRAGMA synchronous = OFF; CREATE TABLE ticks (n); INSERT INTO ticks VALUES (0)');
require('node:fs').writeSync(1, 'writes');
for (const tick = database.prepare('UPDATE ticks SET n = n + 1'); ; ) tick.run();`;

const READER = `import { StoreConnection } from '${import.meta.resolve('./connection.ts')}';
import { ConnectionStore } from '${import.meta.resolve('./guarded-store.ts')}';
import { nodeSqlite } from '${import.meta.resolve('./node-sqlite.ts')}';
process.setuid(64_901);
const store = new ConnectionStore('world', new StoreConnection(process.argv[1], nodeSqlite), null, () => 1);
for (let reads = 0; reads < 50_000; reads++) store.read((database) => database.prepare('SELECT n FROM ticks').get());`;

test('a candidate that may only read is never failed by the commits of its incumbent', {
  skip: process.getuid?.() !== 0 && 'only root can become another user',
}, async (t) => {
  const directory = scratch(t);
  const path = join(directory, 'world.db');
  makeStore(path);
  chmodSync(directory, 0o755);
  const writer = spawn(process.execPath, ['-e', WRITER, path]);
  try {
    await once(writer.stdout, 'data');
    const reader = spawn(process.execPath, ['--input-type=module', '-e', READER, path]);
    const [said, [code]] = await Promise.all([text(reader.stderr), once(reader, 'exit')]);
    assert.equal(code, 0, said);
  } finally {
    writer.kill('SIGKILL');
  }
});

test('an index that stays torn fails the read in the end, and any other error at once', () => {
  for (const [error, expected] of [
    [{ errcode: 264 }, 100],
    [{ code: 'SQLITE_READONLY_RECOVERY' }, 100],
    [{ errcode: 1288 }, 100],
    [{ code: 'SQLITE_READONLY_CANTINIT' }, 100],
    [{}, 1],
  ]) {
    let tries = 0;
    const read = () => {
      tries += 1;
      throw Object.assign(new Error('of SQLite'), error);
    };
    assert.throws(() => retryTornIndex(read), /of SQLite/);
    assert.equal(tries, expected);
  }
});
