import assert from 'node:assert/strict';
import { copyFileSync, existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { MAX_STORE_BYTES } from '../limits.ts';
import { openDatabase, type StoreMigration } from './schema.ts';
import { inDirectory, openStore, program, step } from './testing/workbench.ts';

// Each fails when it runs twice or out of order.
const toSecond: StoreMigration = (database) => database.exec('ALTER TABLE record ADD COLUMN second INTEGER DEFAULT 7');
const toThird: StoreMigration = (database) => database.exec('ALTER TABLE record RENAME COLUMN second TO third');

const openWith = (file: string, ...migrations: readonly StoreMigration[]): void =>
  openDatabase(file, { mayCreate: true, maxBytes: MAX_STORE_BYTES }, migrations).close();

function contentOf(file: string) {
  using database = new DatabaseSync(file);
  const rows = (table: string) =>
    database
      .prepare(`SELECT * FROM ${table}`)
      .all()
      .map((row) => ({ ...row }));
  const format = rows('pragma_user_version')[0]?.['user_version'];
  return { format, records: rows('record'), history: rows('history'), head: rows('head') };
}

const copiesOf = (file: string): string[] => readdirSync(dirname(file)).filter((name) => name.includes('.format-'));

const withOldStore = (run: (file: string, old: ReturnType<typeof contentOf>) => Promise<void> | void) => () =>
  inDirectory(async (directory) => {
    const store = await openStore(directory);
    await Promise.all(Array.from({ length: 50 }, (_, n) => store.commit(step(n, 2_000))));
    await store.close();
    const file = join(directory, 'records.db');
    await run(file, contentOf(file));
  });

test(
  'an older store is copied, then migrated; the older program refuses it and opens the copy',
  withOldStore(async (file, old) => {
    const copy = `${file}.format-1`;
    openWith(file, () => assert.ok(existsSync(copy), 'the copy comes first'), toSecond, toThird);
    assert.deepEqual(contentOf(file), { ...old, format: 4, records: [{ ...old.records[0], third: 7 }] });
    assert.deepEqual(contentOf(copy), old);
    assert.equal(statSync(copy).mode & 0o777, 0o600);
    await assert.rejects(openStore(dirname(file)), { code: 'store-version-unknown' });
    copyFileSync(copy, file);
    assert.equal(await (await openStore(dirname(file))).verifyHistory(), 50);
  }),
);

test('a store runs only the migrations that it lacks; a new or current one gets no copy', () =>
  inDirectory(async (directory) => {
    const file = join(directory, 'records.db');
    openWith(file, toSecond);
    openWith(file, toSecond);
    assert.deepEqual(copiesOf(file), []);
    openWith(file, toSecond, toThird);
    assert.deepEqual([contentOf(file).format, copiesOf(file)], [3, ['records.db.format-2']]);
  }));

test(
  'a migration that fails undoes those before it',
  withOldStore((file, old) => {
    assert.throws(() => openWith(file, toSecond, toSecond), {
      code: 'store-write-failed',
      message: /duplicate column/,
    });
    assert.deepEqual(contentOf(file), old);
  }),
);

test(
  'I6: a crash in a migration leaves the old store, and the next attempt makes a fresh copy',
  withOldStore(async (file, old) => {
    assert.equal(await program('dying-migration.ts', [file]).ended, null);
    assert.ok(statSync(`${file}-wal`).size > 0, 'the first migration reached the disk');
    assert.deepEqual(contentOf(file), old);
    const store = await openStore(dirname(file));
    await store.commit(step(51));
    await store.close();
    writeFileSync(`${file}.format-1.draft`, 'what a crash during the copy leaves');
    openWith(file, toSecond);
    assert.deepEqual([contentOf(file).format, copiesOf(file)], [2, ['records.db.format-1']]);
    assert.equal(contentOf(`${file}.format-1`).history.length, 51);
  }),
);

test(
  'no migration runs when the copy fails its check',
  withOldStore((file) => {
    using database = new DatabaseSync(file);
    database.exec('DELETE FROM history WHERE sequence = 20');
    assert.throws(() => openWith(file, toSecond), { code: 'store-unreadable', message: /behind entry 19/ });
    assert.deepEqual([contentOf(file).format, copiesOf(file)], [1, []]);
  }),
);

test(
  'no migration runs when the copy cannot be written',
  withOldStore((file, old) => {
    mkdirSync(`${file}.format-1`);
    assert.throws(() => openWith(file, toSecond), { code: 'store-write-failed' });
    assert.deepEqual(contentOf(file), old);
  }),
);
