import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { cipherText } from '@idunn/kernel/testing';
import { copyDatabase } from './copy-database.ts';
import { copySettled } from './copy-file.ts';

/* A program that opens its WAL database for each request has a log only now and then. */

const LOG = Buffer.concat([Buffer.from('377f0682', 'hex'), cipherText(4_148, 1)]);

function place(t: TestContext) {
  const top = mkdtempSync(join(tmpdir(), 'idunn per request '));
  t.after(() => rmSync(top, { recursive: true }));
  return { top, name: join(top, 'app.db'), to: join(top, 'copy') };
}

test('I7: a database whose request ends while the copy begins is not opened', async (t) => {
  const { top, name, to } = place(t);
  const request = new DatabaseSync(name);
  request.exec('PRAGMA journal_mode = WAL; CREATE TABLE notes (text)');
  const copying = copyDatabase({ name, isForeign: false }, to, false);
  queueMicrotask(() => request.close());
  assert.equal(await copying, 'exact');
  assert.deepEqual([readdirSync(top), readFileSync(to)], [['app.db', 'copy'], readFileSync(name)]);
});

test('an encrypted database that shows a log only during the copy is copied with it', async (t) => {
  const { name, to } = place(t);
  writeFileSync(name, cipherText(8_192));
  // It keeps the copy waiting until the log is there.
  writeFileSync(`${name}-journal`, Buffer.from('d9d505f920a163d7', 'hex'));
  const copying = copyDatabase({ name, isForeign: false }, to, false);
  rmSync(`${name}-journal`);
  writeFileSync(`${name}-wal`, LOG);
  assert.deepEqual([await copying, readFileSync(`${to}-wal`)], ['consistent', LOG]);
});

test('a file that shows a log once it is copied is a database after all', (t) => {
  const { name, to } = place(t);
  writeFileSync(name, cipherText(8_192));
  const file = {
    isForeign: false,
    get name() {
      if (existsSync(to)) writeFileSync(`${name}-wal`, LOG);
      return name;
    },
  };
  assert.deepEqual([copySettled(file, to), existsSync(to)], ['database', false]);
});
