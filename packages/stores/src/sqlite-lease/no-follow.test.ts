import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { LeaseConnection } from './store-connection.ts';
import { createStoreFile } from './store-file.ts';

for (const [what, made, refused] of [
  ['a link in the place of the store', 'ln -sf ../../other/db state/data/db', /not a regular file/],
  ['a link in the place of its directory', 'rm -r state/data; ln -s ../other state/data', /through a link/],
  ['a hard link in its place', 'ln -f other/db state/data/db', /several links/],
  ['a hard link as its log', 'ln other/db state/data/db-wal', /has 2 links/],
  ['a fifo as its journal', 'mkfifo state/data/db-journal', /not a regular file/],
  [
    'a journal that names another file',
    String.raw`printf 'x\331\325\5\371 \241c\327' >state/data/db-journal`,
    /names another/,
  ],
] as const) {
  test(`the lease is not opened through ${what}`, (t) => {
    const cwd = mkdtempSync(join(tmpdir(), 'idunn-follow-'));
    t.after(() => rmSync(cwd, { recursive: true }));
    execFileSync('sh', ['-ec', `mkdir -p state/data other; touch state/data/db other/db; ${made}`], { cwd });
    assert.throws(() => new LeaseConnection(join(cwd, 'state'), 'data/db'), refused);
  });
}

test('no store is created through a link', (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'idunn-follow-'));
  t.after(() => rmSync(cwd, { recursive: true }));
  execFileSync('sh', ['-ec', 'mkdir state other; ln -s ../other state/data'], { cwd });
  assert.throws(() => createStoreFile(join(cwd, 'state'), 'data/deep/db', { uid: 9, gid: 9 }), /through a link/);
  assert.deepEqual(readdirSync(join(cwd, 'other')), []);
});
