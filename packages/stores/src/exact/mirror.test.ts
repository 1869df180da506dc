import assert from 'node:assert/strict';
import {
  appendFileSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { removeTree } from '@idunn/kernel/ownership';
import { linkTree } from './link-tree.ts';
import { mirror, type PassOrders } from './mirror.ts';
import { distrust, type MirrorEntry } from './mirror-index.ts';
import { decodePath, encodePath } from './names.ts';
import { describeTree, plantOddTree } from './testing/trees.ts';

/** A time at which every file counts as settled. */
const LATER_MS = 2 ** 48;

function bench(t: TestContext) {
  const home = mkdtempSync(join(tmpdir(), 'mirror-'));
  t.after(() => removeTree(home));
  const [from, to] = [join(home, 'from'), join(home, 'to')];
  plantOddTree(from);
  let known: MirrorEntry | undefined;
  async function pass(orders: Partial<PassOrders> = {}) {
    let readBytes = 0;
    const how = { beganMs: LATER_MS, mapped: new Set<number>(), checksCopy: false, ...orders };
    const result = await mirror({ from, to, onChunk: (bytes) => void (readBytes += bytes), ...how }, known);
    known = result.top;
    return { ...result, readBytes };
  }
  return { home, from, to, pass };
}

test('a copy keeps owners, modes, times, holes, links, attributes and odd names', async (t) => {
  const { from, to, pass } = bench(t);
  assert.deepEqual((await pass()).flaws, []);
  assert.deepEqual(describeTree(to), describeTree(from));
});

test('links to a copy stay as they were, and cost the next pass no reading', async (t) => {
  const { home, from, to, pass } = bench(t);
  writeFileSync(join(from, 'table'), 'old rows');
  await pass();
  const [linked, before] = [join(home, 'linked'), describeTree(to)];
  linkTree(to, linked);
  assert.equal((await pass({ checksCopy: true, mayBeLinked: true })).readBytes, 0);

  renameSync(join(from, 'table'), join(from, 'moved'));
  renameSync(join(from, 'moved'), join(from, 'table'));
  await pass({ checksCopy: true, mayBeLinked: true });
  assert.equal(lstatSync(join(to, 'table')).nlink, 2, 'a file with only a new ctime takes no new room');

  appendFileSync(join(from, 'table'), ' and new ones');
  await pass({ checksCopy: true, mayBeLinked: true });
  assert.equal(readFileSync(join(to, 'table'), 'utf8'), 'old rows and new ones');
  await removeTree(to);
  assert.deepEqual(describeTree(linked), before);
});

test('a second pass reads nothing, also if it checks the copy', async (t) => {
  const { pass } = bench(t);
  await pass();
  for (const checksCopy of [false, true]) {
    const { changes, readBytes } = await pass({ checksCopy });
    assert.deepEqual({ changes, readBytes }, { changes: 0, readBytes: 0 });
  }
});

test('a pass follows new sizes, new types, broken hard links and removals', async (t) => {
  const { from, to, pass } = bench(t);
  await pass();
  truncateSync(join(from, 'db/table'), 5_000);
  truncateSync(join(from, 'db/table'), 900_000);
  rmSync(join(from, 'one'));
  writeFileSync(join(from, 'one'), 'apart now');
  renameSync(join(from, 'db/empty'), join(from, 'moved'));
  symlinkSync('..', join(from, 'db/empty'));
  rmSync(join(from, 'out'));
  mkdirSync(join(from, 'out'));
  rmSync(join(from, 'pipe'));
  await pass({ beganMs: 0 });
  assert.deepEqual(describeTree(to), describeTree(from));
});

test('a file that is mapped, was mapped, or has just changed is compared again', async (t) => {
  const { from, pass } = bench(t);
  await pass({ beganMs: 0 });
  assert.notEqual((await pass()).changes, 0);
  const mapped = new Set([lstatSync(join(from, 'db/table')).ino]);
  assert.notEqual((await pass({ mapped })).changes, 0);
  assert.notEqual((await pass()).changes, 0);
  assert.equal((await pass()).changes, 0);
});

test('a copy that a program has changed is repaired, and its links are not followed', async (t) => {
  const { home, from, to, pass } = bench(t);
  await pass();
  mkdirSync(join(home, 'outside'));
  writeFileSync(join(home, 'outside/table'), 'keep');
  renameSync(join(to, 'db'), join(to, 'surplus'));
  symlinkSync(join(home, 'outside'), join(to, 'db'));
  appendFileSync(join(to, 'tool'), 'more');
  utimesSync(join(to, 'tool'), 1_234.567, 1_234.567);
  await pass({ checksCopy: true });
  assert.deepEqual(describeTree(to), describeTree(from));
  assert.deepEqual(readdirSync(join(home, 'outside')), ['table']);
  assert.equal(readFileSync(join(home, 'outside/table'), 'utf8'), 'keep');
});

test('an encoded name comes back as it was, and never leads out of its directory', () => {
  assert.equal(decodePath(encodePath('a/caf\xe9/\xef\xbf\xbd61')), 'a/caf\xe9/\xef\xbf\xbd61');
  for (const name of ['2e2e', '612f62', '00', '']) assert.throws(() => decodePath(`data/\uFFFD${name}`));
});

test('a directory that is distrusted is copied again, although the original has not changed', async (t) => {
  const { from, to, pass } = bench(t);
  mkdirSync(join(from, 'volumes/db'), { recursive: true });
  writeFileSync(join(from, 'volumes/db/table'), 'rows');
  distrust((await pass()).top, 'volumes/db');
  rmSync(join(to, 'volumes/db/table'));
  await pass();
  assert.equal(readFileSync(join(to, 'volumes/db/table'), 'utf8'), 'rows');
});

test('a snapshot counts a small mapped file as changed only if its bytes differ', async (t) => {
  const { from, to, pass } = bench(t);
  writeFileSync(join(from, 'db-shm'), 'idle');
  const how = { mapped: new Set([lstatSync(join(from, 'db-shm')).ino]), mayBeLinked: true };
  await pass(how);
  assert.equal((await pass(how)).changes, 0);
  // To the mirror, this looks like a write through memory: the bytes differ, and no time does.
  const { mtimeMs } = lstatSync(join(to, 'db-shm'));
  writeFileSync(join(to, 'db-shm'), 'busy');
  utimesSync(join(to, 'db-shm'), 0, mtimeMs / 1_000);
  assert.ok((await pass(how)).changes > 0);
  assert.equal(readFileSync(join(to, 'db-shm'), 'utf8'), 'idle');
});
