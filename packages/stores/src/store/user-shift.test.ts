import assert from 'node:assert/strict';
import { chmodSync, chownSync, lstatSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { removeTree } from '@idunn/kernel/ownership';
import { giveTo } from '@idunn/system';
import { isShifted } from '@idunn/system/testing';
import { firstIdOf, RESTING } from '@idunn/system/user/id-range';
import { FACTS, STATE } from '../backups/testing/state.ts';
import { unpack } from '../backups/unpack.ts';
import { writeArchive } from '../backups/write-archive.ts';
import { seedStore } from './seed.ts';

const skip = process.getuid?.() !== 0;
const FIRST = firstIdOf(999);
const MAPPED = { uid: FIRST, gid: FIRST, range: { uid: FIRST, gid: FIRST, user: 999 } };

/** A directory with the file `uploads/deep/file`, which alone is not root's. */
function tree(t: TestContext, uid: number): string {
  const top = mkdtempSync(join(tmpdir(), 'idunn-shift-'));
  t.after(() => removeTree(top));
  mkdirSync(join(top, 'uploads/deep'), { recursive: true });
  writeFileSync(join(top, 'uploads/deep/file'), '');
  chownSync(join(top, 'uploads/deep/file'), uid, uid);
  return top;
}

test('a shift follows no link, and leaves no setuid bit', { skip }, async (t) => {
  const [top, outside] = [tree(t, 33), tree(t, 33)];
  chmodSync(join(top, 'uploads/deep/file'), 0o6755);
  symlinkSync(outside, join(top, 'uploads/link'));
  await giveTo(top, MAPPED);
  const { uid, mode } = lstatSync(join(top, 'uploads/deep/file'));
  assert.deepEqual([uid, mode & 0o7777], [FIRST + 33, 0o755]);
  assert.deepEqual([lstatSync(outside).uid, lstatSync(join(outside, 'uploads/deep/file')).uid], [0, 33]);
});

test('a restored store whose owners lie deep does not pass for one of unmapped root', { skip }, async (t) => {
  const [copy, work] = [tree(t, RESTING + 33), tree(t, 0)];
  writeFileSync(join(work, 'backup'), '');
  await writeArchive(copy, join(work, 'backup'), FACTS);
  must(await unpack(join(work, 'backup'), join(work, 'back'), STATE));
  const path = join(work, 'back/uploads');
  const unmapped = { uid: 0, gid: 0, range: { uid: 0, gid: 0, user: null } };
  assert.equal(isShifted({ path, status: lstatSync(path) }, unmapped), false);
});

test('a new store keeps the image’s owner that has the id of the service’s user', { skip }, async (t) => {
  const [image, root] = [tree(t, 999), tree(t, 0)];
  await seedStore({ root }, 'data', MAPPED, async () => join(image, 'uploads'));
  assert.equal(lstatSync(join(root, 'data/deep/file')).uid, FIRST + 999);
});
