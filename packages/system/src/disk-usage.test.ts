import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { linkSync, mkdirSync, mkdtempDisposableSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { removeTree } from '@idunn/kernel/ownership';
import { diskUsage, measureTree } from './disk-usage.ts';
import { SpaceCounter } from './space-counter.ts';

const UNIT = 262_144;

test('it sums the files below a root, follows no link, and gives no figure for a part', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'idunn-size-'));
  t.after(() => removeTree(root));
  mkdirSync(join(root, 'a'));
  for (const name of ['one', 'a/two']) writeFileSync(join(root, name), randomBytes(65_536));
  symlinkSync(join(root, 'a'), join(root, 'link'), 'junction');
  assert.equal(Math.round(((await diskUsage(root, t.signal)) ?? 0) / 65_536), 2);
  const cutShort = await measureTree(root, t.signal, { limit: 3 });
  assert.ok(cutShort.isPartial && cutShort.bytes > 0);
  assert.equal(await diskUsage(root, AbortSignal.abort()), null);
  assert.equal(await diskUsage(join(root, 'absent'), t.signal), null);
});

test('a walk that ends in the links of the backups has counted the archives of all', async (t) => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'idunn-size-'));
  for (const backup of ['monday', 'tuesday', 'wednesday']) {
    mkdirSync(join(root.path, backup, 'linked'), { recursive: true });
    writeFileSync(join(root.path, backup, 'archive'), randomBytes(UNIT));
    for (let count = 0; count < 10; count++) writeFileSync(join(root.path, backup, `linked/${count}`), '');
  }
  const { bytes, isPartial } = await measureTree(root.path, t.signal, { limit: 12 });
  assert.deepEqual([Math.round(bytes / UNIT), isPartial], [3, true]);
});

test('a name that is not UTF-8 counts like any other', async (t) => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'idunn-größe-'));
  const folder = Buffer.concat([Buffer.from(root.path), Buffer.from('/bücher', 'latin1')]);
  mkdirSync(folder);
  writeFileSync(Buffer.concat([folder, Buffer.from('/café', 'latin1')]), randomBytes(UNIT));
  writeFileSync(join(root.path, 'übersprungen'), randomBytes(UNIT));
  const skips = (path: string): boolean => path === join(root.path, 'übersprungen');
  const { bytes, isPartial } = await measureTree(root.path, t.signal, { skips });
  assert.deepEqual([Math.round(bytes / UNIT), isPartial], [1, false]);
});

test('with more linked files than it may remember, the size is a lower bound', async (t) => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'idunn-size-'));
  const trees = ['data', 'snapshot'].map((name) => join(root.path, name));
  for (const tree of trees) mkdirSync(tree);
  for (const name of ['a', 'b', 'c']) {
    writeFileSync(join(root.path, 'data', name), randomBytes(UNIT));
    linkSync(join(root.path, 'data', name), join(root.path, 'snapshot', name));
  }
  const counter = new SpaceCounter(2);
  const found = [];
  for (const tree of trees) {
    const { bytes, isPartial } = await measureTree(tree, t.signal, { counter });
    found.push([Math.round(bytes / UNIT), isPartial, counter.endGroup()]);
  }
  assert.deepEqual(found, [
    [2, true, 0],
    [0, true, 0],
  ]);
});
