import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, renameSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { StateSight } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { writeOwnerClaim } from './claim-file.ts';
import { markState, StateLooks } from './state-marks.ts';

const NO_MOUNT = spawnSync('unshare', ['--mount', 'true']).status === 0 ? false : 'it needs the right to mount';

/** A marked state with a database and one upload. */
function marked(t: TestContext) {
  const work = mkdtempSync(join(tmpdir(), 'idunn marks '));
  const root = join(work, 'state');
  const [database, uploads] = [join(root, 'app.db'), join(root, 'uploads')];
  t.after(() => {
    spawnSync('umount', [uploads]);
    rmSync(work, { recursive: true });
  });
  const stores = [
    { id: 'db', kind: 'sqlite', path: 'app.db' },
    { id: 'uploads', kind: 'files', path: 'uploads' },
  ] as const;
  const state: StateContract = {
    stateId: 'app',
    schema: 'v1',
    accepts: ['v1'],
    root,
    stores,
    lease: 'file',
    fence: 'tree-empty',
  };
  mkdirSync(uploads, { recursive: true });
  writeFileSync(database, 'rows');
  writeFileSync(join(uploads, 'a'), 'a');
  const looks = new StateLooks();
  const look = (changes: Partial<StateContract> = {}): StateSight => {
    const found = looks.look({ ...state, ...changes });
    assert.ok(found.kind === 'seen');
    return found.value;
  };
  assert.ok(markState(state, 'update').ok);
  // From the second look on, the sight is remembered.
  look();
  return { work, state, database, uploads, look, first: look() };
}

test('a state that is copied whole is the same state in another place', (t) => {
  const { work, state, look, first } = marked(t);
  const root = join(work, 'bigger');
  cpSync(state.root, root, { recursive: true });
  const { id, lacks, places } = look({ root });
  assert.deepEqual([id, lacks], [first.id, []]);
  assert.notEqual(places['.'], first.places['.']);
  assert.notEqual(marked(t).first.id, first.id);
});

test('a store that is deleted or cut to nothing stays gone until that is accepted', (t) => {
  const { state, database, uploads, look, first } = marked(t);
  truncateSync(database);
  rmSync(uploads, { recursive: true });
  markState(state, 'update');
  assert.deepEqual(look().lacks, [`${database} is an empty file, and had content`, `${uploads} is missing`]);
  assert.deepEqual(markState(state, 'accept'), { ok: true, value: first.id });
  assert.deepEqual(look().lacks, []);
});

test('a database that is replaced beneath a running program stays gone until it is back or accepted', (t) => {
  const { work, state, database, look } = marked(t);
  markState(state, 'running');
  renameSync(database, join(work, 'aside'));
  writeFileSync(database, 'empty tables');
  for (const marking of ['update', 'running', 'stopped'] as const) markState(state, marking);
  assert.match(look().lacks.join(), /app.db was replaced by another file/);
  renameSync(join(work, 'aside'), database);
  assert.deepEqual(look().lacks, []);
  renameSync(database, join(work, 'aside'));
  writeFileSync(database, 'empty tables');
  markState(state, 'anew');
  assert.deepEqual(look().lacks, []);
});

test('a database may be replaced by a start, while the program is stopped, and in a copy of the root', (t) => {
  const { work, state, database, look } = marked(t);
  const replace = (): readonly string[] => {
    writeFileSync(join(work, 'next'), 'rows');
    renameSync(join(work, 'next'), database);
    return look().lacks;
  };
  markState(state, 'running');
  cpSync(state.root, join(work, 'bigger'), { recursive: true });
  assert.deepEqual(look({ root: join(work, 'bigger') }).lacks, []);
  const claim = { schema: 'idunn.owner-claim/v1', fleet: 'f', target: 'app', stateId: 'app', highestEpoch: 2 } as const;
  assert.ok(writeOwnerClaim(state, claim, null).ok);
  assert.deepEqual(replace(), []);
  markState(state, 'running');
  markState(state, 'stopped');
  assert.deepEqual(replace(), []);
});

test('a program may delete its uploads, and a recipe may add or drop a store', (t) => {
  const { state, database, uploads, look } = marked(t);
  rmSync(uploads, { recursive: true });
  mkdirSync(uploads);
  assert.deepEqual(look({ stores: [...state.stores, { id: 'new', kind: 'sqlite', path: 'new.db' }] }).lacks, []);
  rmSync(database);
  assert.deepEqual(look({ stores: state.stores.slice(1) }).lacks, []);
});

test('a store is gone when a mount takes its files, and not when they moved to that disk', { skip: NO_MOUNT }, (t) => {
  const { work, state, uploads, look } = marked(t);
  const disk = join(work, 'disk');
  mkdirSync(disk);
  rmSync(join(uploads, 'a'));
  execFileSync('mount', ['--bind', disk, uploads]);
  assert.match(look().lacks.join(), /has another disk mounted on it/);
  writeFileSync(join(disk, 'a'), 'a');
  assert.deepEqual(look().lacks, []);
  markState(state, 'update');
  execFileSync('umount', [uploads]);
  writeFileSync(join(uploads, 'written since'), 'b');
  assert.match(look().lacks.join(), /was a mount point and is none now/);
});

test('only a new state makes a missing root', (t) => {
  const { work, state } = marked(t);
  const elsewhere = { ...state, root: join(work, 'disk', 'app') };
  assert.equal(markState(elsewhere, 'accept').ok, false);
  assert.equal(new StateLooks().look(elsewhere).kind, 'absent');
  assert.ok(markState(elsewhere, 'anew').ok);
  assert.deepEqual([statSync(join(work, 'disk')).mode & 0o777, statSync(elsewhere.root).mode & 0o777], [0o711, 0o700]);
});

test('a stop that is recorded after the state was deleted leaves no marker', (t) => {
  const { state, look } = marked(t);
  rmSync(state.root, { recursive: true });
  mkdirSync(state.root);
  markState(state, 'stopped');
  assert.equal(look().id, null);
});

test('an essential file that was there is missed, although its store is', (t) => {
  const { state, uploads, look } = marked(t);
  const named = { essential: 'uploads/logs/list' };
  assert.deepEqual(look(named).lacks, []);
  mkdirSync(join(uploads, 'logs'));
  writeFileSync(join(uploads, 'logs/list'), 'one');
  markState({ ...state, ...named }, 'update');
  for (const _ of [1, 2]) assert.deepEqual(look(named).lacks, []);
  rmSync(join(uploads, 'logs/list'));
  assert.deepEqual(look(named).lacks, [`${uploads}/logs/list is missing`]);
  markState({ ...state, ...named }, 'accept');
  assert.deepEqual(look(named).lacks, []);
});
