import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { StateContract, StateStore } from '@idunn/config';
import { deleteState } from './delete-state.ts';

async function yard(t: TestContext, files: readonly string[]): Promise<string> {
  const top = await mkdtemp(join(tmpdir(), 'idunn removal '));
  t.after(() => rm(top, { recursive: true }));
  for (const file of files) {
    await mkdir(dirname(join(top, file)), { recursive: true });
    await writeFile(join(top, file), 'x');
  }
  return top;
}

const stateIn = (top: string, ...stores: readonly Omit<StateStore, 'id'>[]): StateContract => ({
  stateId: 'app',
  schema: 'v1',
  accepts: ['v1'],
  root: join(top, 'root'),
  stores: stores.map((store, index) => ({ id: `store-${index}`, ...store })),
  lease: 'file',
  fence: 'tree-empty',
});

const left = async (top: string): Promise<string[]> => (await readdir(top, { recursive: true })).toSorted();

test('the declared stores, the claim and the lease file go; the root and its other files stay', async (t) => {
  const files = ['app.db', 'app.db-wal', 'uploads/a/b', '.idunn-claim.json', '.idunn-lease', 'notes.txt'];
  const top = await yard(
    t,
    files.map((file) => `root/${file}`),
  );
  const state = stateIn(top, { kind: 'sqlite', path: 'app.db' }, { kind: 'files', path: 'uploads' });
  await deleteState(state);
  await deleteState(state);
  assert.deepEqual(await left(top), ['root', 'root/notes.txt']);
});

test('a link in the place of a store, or above it, leads to no deletion outside the root', async (t) => {
  const top = await yard(t, ['root/notes.txt', 'other/app.db']);
  for (const name of ['data', 'uploads']) await symlink(join(top, 'other'), join(top, 'root', name));
  await deleteState(stateIn(top, { kind: 'sqlite', path: 'data/app.db' }, { kind: 'files', path: 'uploads' }));
  assert.deepEqual(await readdir(join(top, 'other')), ['app.db']);
  assert.deepEqual((await readdir(join(top, 'root'))).toSorted(), ['data', 'notes.txt']);
});
