import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { seen } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { BlobBucket } from '@idunn/region';
import { Digests } from './digests.ts';
import type { ListEntry } from './lists.ts';
import { mirror, treeIn } from './mirror.ts';
import { treeOf } from './testing/site.ts';

const directory = (path: string, mode = 0o755): ListEntry => ({ kind: 'directory', path, mode });
const link = (path: string, target: string): ListEntry => ({ kind: 'link', path, target });
/** The key of a blob is its content. */
function file(path: string, blob: string, mode = 0o644): ListEntry {
  const digest = hash('sha256', blob, 'base64url');
  return { kind: 'file', path, mode, size: blob.length, modifiedMs: 1_000, digest, blob };
}

function newTree(t: TestContext) {
  const work = fs.mkdtempSync(join(tmpdir(), 'mirror-'));
  t.after(() => removeTree(work));
  const download = t.mock.fn((key: string) => Promise.resolve(seen(ReadableStream.from([Buffer.from(key)]))));
  const ports = { bucket: { download } as unknown as BlobBucket, digests: new Digests(work), signal: t.signal };
  return { work, ports, download, path: treeIn(work) };
}

const TOP = directory('.');
const NESTED = [TOP, directory('a', 0o555), directory('a/b'), file('a/b/c', 'one'), link('a/d', 'b'), file('e', 'two')];
const LISTS = [
  [TOP],
  NESTED,
  [TOP, directory('a', 0o555), file('a/b', 'two'), link('a/d', '../e'), file('e', 'one', 0o400)],
  [TOP, directory('a', 0o2770), directory('a/b'), file('a/b/c', 'three'), directory('e'), file('e/f', 'three')],
  [TOP, link('a', 'e'), file('e', 'two', 0o600)],
];

test('from any list to any other, with and without a scan, the tree equals a fresh one', async (t) => {
  for (const to of LISTS) {
    const fresh = newTree(t);
    await mirror(fresh.ports, fresh, to);
    assert.equal(treeOf(fresh.path).length, to.length - 1);
    for (const from of LISTS) {
      for (const before of [from, undefined]) {
        const tree = newTree(t);
        await mirror(tree.ports, tree, from);
        await mirror(tree.ports, tree, to, before);
        assert.deepEqual(treeOf(tree.path), treeOf(fresh.path));
      }
    }
  }
});

test('only an update without the last list looks at unchanged files', async (t) => {
  const tree = newTree(t);
  await mirror(tree.ports, tree, NESTED);
  fs.rmSync(join(tree.path, 'e'));
  await mirror(tree.ports, tree, NESTED, NESTED);
  assert.equal(tree.download.mock.callCount(), 2);
  await mirror(tree.ports, tree, NESTED);
  assert.equal(fs.readFileSync(join(tree.path, 'e'), 'utf8'), 'two');
});

test('equal files are copied on the disk, and stay separate', async (t) => {
  const tree = newTree(t);
  await mirror(tree.ports, tree, [TOP, ...Array.from({ length: 40 }, (_, name) => file(`${name}`, 'same'))]);
  assert.ok(tree.download.mock.callCount() <= 16);
  assert.deepEqual(
    [fs.readFileSync(join(tree.path, '39'), 'utf8'), fs.statSync(join(tree.path, '39')).nlink],
    ['same', 1],
  );
});

test('every entry gets the latest owner', { skip: process.getuid?.() !== 0 && 'needs root' }, async (t) => {
  const { ports, work, path } = newTree(t);
  for (const uid of [1_234, 2_345]) {
    await mirror(ports, { work, owner: { uid, gid: uid } }, NESTED);
    assert.deepEqual(
      NESTED.map((entry) => fs.lstatSync(join(path, entry.path)).uid),
      [0, uid, uid, uid, uid, uid],
    );
  }
});
