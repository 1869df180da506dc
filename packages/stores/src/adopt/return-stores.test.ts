import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { ok, systemTimers } from '@idunn/kernel';
import { Scratch } from '../backups/scratch.ts';
import { withOriginals } from './originals.ts';
import { returnStores } from './return-stores.ts';

const context = { activation: 'test', timers: systemTimers, signal: new AbortController().signal };

/** The files of a program that was killed: its one row is only in the log. */
function leave(directory: string, text: string): void {
  mkdirSync(join(`${directory}.live`, 'uploads'), { recursive: true });
  using database = new DatabaseSync(join(`${directory}.live`, 'notes.db'));
  database.exec(`PRAGMA journal_mode = WAL; CREATE TABLE notes (text); INSERT INTO notes VALUES ('${text}')`);
  writeFileSync(join(`${directory}.live`, 'uploads', text), '');
  cpSync(`${directory}.live`, directory, { recursive: true });
}

function rowIn(directory: string): unknown {
  using database = new DatabaseSync(join(directory, 'notes.db'));
  return database.prepare('SELECT text FROM notes').get()?.['text'];
}

function bench(t: TestContext) {
  const top = mkdtempSync(join(tmpdir(), 'adopt-'));
  t.after(() => rmSync(top, { recursive: true }));
  const [unit, root] = [join(top, 'the unit'), join(top, 'root')];
  leave(unit, 'old');
  leave(root, 'new');
  const stores = [
    { id: 'db', kind: 'sqlite', path: 'notes.db', original: join(unit, 'notes.db') },
    { id: 'up', kind: 'files', path: 'uploads', original: join(unit, 'uploads') },
  ] as const;
  return { top, unit, stores, request: { id: 'a', root, stores, owners: [] } };
}

test('the copy of a stopped unit has what is in its log, and changes none of its files', async (t) => {
  const { top, unit, stores } = bench(t);
  const bytes = (): Buffer[] => ['', '-wal', '-shm'].map((side) => readFileSync(join(unit, `notes.db${side}`)));
  const before = bytes();
  const scratch = new Scratch(join(top, 'scratch'), systemTimers);
  const read = await withOriginals(scratch, { id: 'a', stores, isLive: false }, context.signal, async (root) =>
    ok([rowIn(root), readdirSync(join(root, 'uploads'))]),
  );
  assert.deepEqual(read, ok(['old', ['old']]));
  assert.deepEqual(bytes(), before);
});

for (const death of [1, 2, 3, 4, 5, 6]) {
  test(`I6: after a death at rename ${death}, a repeat gives the unit the new data and keeps the old`, async (t) => {
    const { unit, stores, request } = bench(t);
    const { mode } = statSync(stores[0].original);
    let renames = 0;
    const died = await returnStores(request, context, () => assert.notEqual(++renames, death));
    assert.equal(died.ok, false);
    const kept = [join(unit, 'notes.db.before-a'), join(unit, 'uploads.before-a')] as const;
    assert.deepEqual(await returnStores(request, context), ok(kept));
    assert.deepEqual(readdirSync(unit), ['notes.db', 'notes.db.before-a', 'uploads', 'uploads.before-a']);
    assert.equal(statSync(stores[0].original).mode, mode);
    assert.deepEqual([rowIn(unit), readdirSync(join(unit, 'uploads'))], ['new', ['new']]);
    assert.deepEqual([rowIn(kept[0]), readdirSync(join(kept[1], 'uploads'))], ['old', ['old']]);
  });
}
