import assert from 'node:assert/strict';
import { existsSync, linkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { STORE_FORMAT } from '../limits.ts';
import { entriesBeyond, formatOf, returnToCopy, saveCopy, undoReturn } from './offline.ts';
import { inDirectory, openStore, step } from './testing/workbench.ts';

async function append(directory: string, n: number): Promise<number> {
  const store = await openStore(directory);
  await store.commit(step(n));
  const entries = await store.verifyHistory();
  await store.close();
  return entries;
}

test('the copy comes back once and the newer store is kept, also after a crash before the rename', () =>
  inDirectory(async (directory) => {
    const [file, copy] = [join(directory, 'records.db'), join(directory, 'copy')];
    await append(directory, 1);
    assert.equal(formatOf(file), STORE_FORMAT, 'STORE_FORMAT names the format that the migrations lead to');
    saveCopy(file, copy);
    assert.deepEqual(entriesBeyond(file, copy), []);
    await append(directory, 2);
    linkSync(file, `${file}.left`);
    assert.deepEqual(entriesBeyond(returnToCopy(file, copy) ?? '', file), [{ subject: 't', kind: 'step' }]);
    assert.equal(await append(directory, 3), 2);
    assert.equal(returnToCopy(file, copy), null);
  }));

test('a return is undone with every entry, and can be made again', () =>
  inDirectory(async (directory) => {
    const [file, copy] = [join(directory, 'records.db'), join(directory, 'copy')];
    await append(directory, 1);
    saveCopy(file, copy);
    await append(directory, 2);
    undoReturn(file, copy, returnToCopy(file, copy) ?? '');
    assert.equal(await append(directory, 3), 3);
    assert.equal(returnToCopy(file, copy), `${file}.left`);
    assert.equal(await append(directory, 4), 2);
  }));

test('a store that a daemon uses is neither copied nor replaced', () =>
  inDirectory(async (directory) => {
    const [file, copy] = [join(directory, 'records.db'), join(directory, 'copy')];
    await append(directory, 1);
    saveCopy(file, copy);
    await openStore(directory);
    for (const act of [saveCopy, returnToCopy]) assert.throws(() => act(file, copy), { code: 'store-locked' });
    assert.ok(existsSync(copy));
  }));
