import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { requireSameNamespace } from './same-namespace.ts';

test('K4: another namespace is accepted only while no service may run in the first', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-namespace-'));
  t.after(() => rm(directory, { recursive: true }));
  const meet = (uid: string, isInUse: boolean) =>
    requireSameNamespace(join(directory, 'a/prod'), uid, async () => isInUse);
  await meet('first', true);
  await assert.rejects(meet('second', true), /another cluster/);
  await meet('first', true);
  await meet('second', false);
  await assert.rejects(meet('first', true), /another cluster/);
});
