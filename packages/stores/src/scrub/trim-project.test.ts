import assert from 'node:assert/strict';
import {
  copyFileSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { trimProject } from './trim-project.ts';

const FILES = 'project.json conflicts/a old/a app/photos/a app/mongo/WiredTiger app/mongo/a app/redis/dump.rdb wal/a';

for (const keepsUploads of [false, true]) {
  test(`a project’s copy keeps rewritten SQLite files, ${keepsUploads ? 'and' : 'but no'} uploads`, async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'trim-'));
    const data = join(directory.path, 'data');
    for (const file of FILES.split(' ').map((path) => join(data, path))) {
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, 'text');
    }
    writeFileSync(Buffer.from(`${data}/app/\u00ff`, 'latin1'), 'text');
    const file = join(data, 'app/main.db');
    {
      using database = new DatabaseSync(file);
      database.exec(
        "CREATE TABLE t (a); INSERT INTO t VALUES ('a deleted row'), ('kept'); DELETE FROM t WHERE rowid = 1",
      );
    }
    assert.ok(readFileSync(file).includes('deleted row'));
    copyFileSync(file, `${data}/app/old.db`);
    writeFileSync(`${data}/app/old.db-wal`, 'old rows');
    for (const old of ['old.db', 'old.db-wal']) utimesSync(`${data}/app/${old}`, 1, 1);
    const orders = {
      data,
      mounts: ['app', 'wal'],
      withheld: ['wal'],
      keepsUploads,
      draft: `${data}.draft`,
      dumps: [],
      changedSinceMs: 2_000,
    };
    await trimProject({ ...orders, secrets: { OLD: ['deleted row'] } });
    const left = readdirSync(data, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    assert.deepEqual(
      left.map(({ parentPath, name }) => relative(data, join(parentPath, name))).toSorted(),
      keepsUploads ? ['app/main.db', 'app/photos/a'] : ['app/main.db'],
    );
    await assert.rejects(trimProject({ ...orders, secrets: { KEY: ['kept'] } }), /app\/main.db holds production’s KEY/);
  });
}
