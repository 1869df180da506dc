import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { ownFolders } from './folders.ts';

test('a machine keeps its folder with a new network card, and a clone of its disk begins another', async (t) => {
  const state = await mkdtemp(join(tmpdir(), 'off site-'));
  t.after(() => rm(state, { recursive: true }));
  const on = (identity: string) => ownFolders(state, 'main', async () => ok(identity));
  const first = await on('hardware:b');
  assert.deepEqual(await on('hardware:a hardware:b'), first);
  const clone = await on('hardware:c');
  assert.equal(clone.fleet, first.fleet);
  assert.notEqual(clone.source, first.source);
});
