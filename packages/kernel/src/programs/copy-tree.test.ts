import assert from 'node:assert/strict';
import { link, mkdir, mkdtempDisposable, readlink, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { copyTree, renameOrCopy } from './copy-tree.ts';

const skip = process.platform !== 'linux';

test('a copy keeps modes and hard links, and follows no symbolic link', { skip }, async () => {
  await using top = await mkdtempDisposable(join(tmpdir(), 'copy-tree-'));
  const [from, to] = [join(top.path, 'from'), join(top.path, 'to')];
  await mkdir(from);
  await writeFile(join(from, 'one'), 'text', { mode: 0o500 });
  await link(join(from, 'one'), join(from, 'two'));
  await symlink('../outside', join(from, 'link'));

  await copyTree(from, to);
  const [one, two] = [await stat(join(to, 'one')), await stat(join(to, 'two'))];
  assert.deepEqual([one.mode & 0o777, one.ino], [0o500, two.ino]);
  assert.equal(await readlink(join(to, 'link')), '../outside');
});

test('a rename that fails on one disk is not replaced by a copy', { skip }, async () => {
  await using top = await mkdtempDisposable(join(tmpdir(), 'copy-tree-'));
  await assert.rejects(renameOrCopy(join(top.path, 'missing'), join(top.path, 'to')), { code: 'ENOENT' });
});
