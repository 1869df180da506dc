import assert from 'node:assert/strict';
import fs, { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { given } from '@idunn/kernel/testing';
import { NO_MINIO, startMinio } from '../s3/testing/minio.ts';
import { CopyingMachine, markOf, RELEASE } from './testing/machine.ts';

const STORES = [
  { id: 'main', kind: 'sqlite', path: 'shop.db' },
  { id: 'media', kind: 'files', path: 'media' },
] as const;

function fill(root: string, word: string): void {
  mkdirSync(join(root, 'media'), { recursive: true });
  writeFileSync(join(root, 'media/photo'), word);
  using database = new DatabaseSync(join(root, 'shop.db'));
  database.exec(`CREATE TABLE words AS SELECT '${word}' AS word`);
}

function wordsIn(root: string): readonly unknown[] {
  using database = new DatabaseSync(join(root, 'shop.db'), { timeout: 10_000 });
  return [database.prepare('SELECT word FROM words').get()?.['word'], readFileSync(join(root, 'media/photo'), 'utf8')];
}

test('an install that dies at any rename is repeated, and keeps what lay there whole', {
  skip: NO_MINIO,
}, async (t) => {
  const work = mkdtempSync('/tmp/copies-');
  const bucket = await (await startMinio(t)).bucket();
  const [a, b] = ['a', 'b'].map((name) => new CopyingMachine(join(work, name), bucket, { stores: STORES })) as [
    CopyingMachine,
    CopyingMachine,
  ];
  t.after(async () => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
    await Promise.all([a, b].map(({ copies }) => copies.end(0)));
    rmSync(work, { recursive: true, force: true });
  });
  fill(a.root, 'source');
  const copy = given(await a.copies.finish('shop', markOf(1, 'end'), 60_000));
  const request = { stamp: 2, copy, marker: 'end', released: true, release: RELEASE };

  // Every step ends in a rename: of a note, or of a store. From the chosen one on, none happens.
  let left = Number.POSITIVE_INFINITY;
  const step = (to: unknown): void => {
    if (!String(to).includes('/stores/') && --left < 0) throw new Error('the daemon has died');
  };
  const [rename, renameSync] = [fs.promises.rename, fs.renameSync];
  t.mock.method(fs.promises, 'rename', async (from: string, to: string) => (step(to), rename(from, to)));
  t.mock.method(fs, 'renameSync', (from: string, to: string) => (step(to), renameSync(from, to)));
  syncBuiltinESMExports();

  let steps = 0;
  for (let isDone = false; !isDone; steps++) {
    fill(b.root, 'stale');
    left = steps;
    isDone = (await b.copies.install('shop', request)).ok;
    await b.restart(() => (left = Number.POSITIVE_INFINITY));
    const mark = await b.copies.mark('shop');
    if (mark.kind === 'seen') assert.deepEqual(wordsIn(b.root), ['source', 'source'], `marked after ${steps}`);
    assert.deepEqual(given(await b.copies.install('shop', request)).mark, markOf(2));
    assert.deepEqual(wordsIn(b.root), ['source', 'source']);
    assert.deepEqual(
      b.copies.kept().map(({ path }) => wordsIn(path)),
      [['stale', 'stale']],
      `kept after ${steps}`,
    );
    given(await b.copies.setAside('shop', null));
    given(await b.copies.dismiss('shop'));
  }
  assert.ok(steps >= 9, `only ${steps} steps`);
});
