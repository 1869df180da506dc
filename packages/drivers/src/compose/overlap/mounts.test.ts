import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { SQLITE_HEADER } from '@idunn/kernel/ownership';
import type { ComposeModel, ModelMount } from '../model.ts';
import { whyInUse, whyMountsUnshared } from './mounts.ts';

const mounting = (source: string, more: Partial<ModelMount> = {}): ComposeModel => ({
  services: {
    web: { volumes: [{ ...more, type: more.type ?? 'bind', source, target: more.target ?? '/data' }] },
    migrate: { volumes: [{ type: 'bind', source, target: '/work' }] },
  },
});

const scratch = () => mkdtempDisposable(join(tmpdir(), 'idunn-mounts-'));

test('C1: uploads are shared only if they are read-only, or with the setting', async () => {
  await using top = await scratch();
  await writeFile(join(top.path, 'Thumbs.db'), 'cat');
  assert.match(`${(await whyMountsUnshared(mounting(top.path), 'web', ['web'], false))?.remedy}`, /shared_writers/);
  assert.equal(await whyMountsUnshared(mounting(top.path), 'web', ['web'], true), null);
  assert.equal(await whyMountsUnshared(mounting(top.path, { read_only: true }), 'web', ['web'], false), null);
  assert.notEqual(await whyMountsUnshared(mounting(top.path, { read_only: true }), 'web', ['migrate'], false), null);
  assert.notEqual(await whyMountsUnshared(mounting('external', { type: 'volume' }), 'web', ['web'], true), null);
});

test('C1: a database is never shared with a new container', async () => {
  const files = { 'a/b/store': SQLITE_HEADER, 'app.sqlite3': '', 'level/MANIFEST-000004': '', 'pg/PG_VERSION': '' };
  for (const [path, content] of Object.entries(files)) {
    await using top = await scratch();
    await mkdir(dirname(join(top.path, path)), { recursive: true });
    await writeFile(join(top.path, path), content);
    for (const starting of ['web', 'migrate']) {
      const cause = await whyMountsUnshared(mounting(top.path), 'web', [starting], true);
      assert.ok(cause?.because.includes(`the database /data/${path}`), path);
    }
    assert.notEqual(await whyMountsUnshared(mounting(join(top.path, path)), 'web', ['web'], true), null);
    assert.equal(await whyMountsUnshared(mounting(top.path), 'web', ['worker'], false), null);
  }
});

test('C1: a locked file counts as a database', { skip: process.platform !== 'linux' }, async () => {
  await using top = await scratch();
  const model = mounting(top.path, { target: top.path });
  using database = new DatabaseSync(join(top.path, 'anything'));
  assert.equal(await whyInUse(model, 'web', ['web'], [process.pid]), null);
  database.exec('BEGIN EXCLUSIVE');
  assert.match(`${(await whyInUse(model, 'web', ['web'], [process.pid]))?.because}`, /holds a lock on .*anything/);
  database.exec('CREATE TABLE notes (text); COMMIT');
  assert.match(`${(await whyInUse(model, 'web', ['web'], [process.pid]))?.because}`, /anything open/);
});
