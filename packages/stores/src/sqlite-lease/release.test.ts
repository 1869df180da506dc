import assert from 'node:assert/strict';
import { readdir, readlink } from 'node:fs/promises';
import { test } from 'node:test';
import { Yard } from './testing/yard.ts';

async function isOpen(root: string): Promise<boolean> {
  const descriptors = await readdir('/proc/self/fd');
  const paths = await Promise.all(descriptors.map((one) => readlink(`/proc/self/fd/${one}`).catch(() => '')));
  return paths.some((path) => path.startsWith(root));
}

test('a released state stays closed when it is read, until it is prepared again', async (t) => {
  const yard = new Yard(t);
  const state = yard.state();
  await yard.lease.prepare(state);
  assert.equal(await isOpen(yard.root), true);
  await yard.lease.release(state);
  assert.equal((await yard.lease.read(state)).kind, 'seen');
  assert.equal(await isOpen(yard.root), false);
  await yard.lease.prepare(state);
  await yard.lease.read(state);
  assert.equal(await isOpen(yard.root), true);
});
