import assert from 'node:assert/strict';
import { mkdtempDisposable, readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { systemTimers } from '@idunn/kernel';
import { listBackups } from './directory.ts';
import { receiveTemporary } from './receive.ts';
import { Scratch } from './scratch.ts';

test('a temporary file is never among the backups, and the next start deletes it', async () => {
  await using top = await mkdtempDisposable(join(tmpdir(), 'idunn-receive-'));
  const scratchOfNewDaemon = () => new Scratch(join(top.path, 'scratch'), systemTimers);
  const seen: unknown[] = [];
  async function* interrupted(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('the start of a copy');
    seen.push(await readdir(top.path), await listBackups(top.path, 'shop'));
    await scratchOfNewDaemon().sweep();
    seen.push(await readdir(top.path));
  }
  assert.equal((await receiveTemporary(scratchOfNewDaemon(), top.path, 'shop', interrupted())).ok, false);
  assert.deepEqual(seen, [['.shop.temporary', 'scratch'], { backups: [], unreadable: [] }, ['scratch']]);
});
