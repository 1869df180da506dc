import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtempDisposable, readdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { StateContract } from '@idunn/config';
import { createUpkeep } from './upkeep.ts';

test('a read during the deletion of a state leaves no file behind', async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'idunn-upkeep-'));
  const database = join(root.path, '.idunn-lease');
  await writeFile(database, '');
  let isReading = true;
  // A read has opened the database before its deletion. It ends after that, and SQLite then leaves its index.
  async function release() {
    if (existsSync(database) || !isReading) return;
    await writeFile(`${database}-shm`, '');
    isReading = false;
  }
  const upkeep = createUpkeep({ directories: {} } as never, { lease: { release } } as never);
  const state = { root: root.path, stores: [{ id: 'words', kind: 'files', path: 'words' }] };

  await upkeep.removeState('diary', state as unknown as StateContract);
  assert.deepEqual({ isReading, files: await readdir(root.path) }, { isReading: false, files: [] });
});
