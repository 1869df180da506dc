import assert from 'node:assert/strict';
import { mkdtempDisposable, readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { type Digest, digestBytes } from '@idunn/kernel';
import { tarEntries } from '@idunn/release/tar';
import { type ArchiveFile, ImageStore } from './store.ts';

const { signal } = new AbortController();
const [ONE, TWO] = [digestBytes('one'), digestBytes('two')];
const file = (name: string, content: string): ArchiveFile => ({
  name,
  digest: digestBytes(content),
  content: () => [Buffer.from(content)],
});

async function filesOf(store: ImageStore, id: Digest): Promise<string[]> {
  const files: string[] = [];
  for await (const entry of tarEntries((await store.archive(id)) ?? assert.fail())) {
    files.push(`${entry.header.name}=${entry.header.linkname ?? (await text(entry))}`);
  }
  return files;
}

test('a layer is read once, and goes with its last image', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'images-'));
  const store = new ImageStore(directory.path);
  await store.keep(ONE, [file('base', 'large'), file('top', 'first')], signal);
  const unread = { name: 'base', digest: digestBytes('large'), content: () => assert.fail('read again') };
  await store.keep(TWO, [unread, file('top', 'second'), { name: 'again', link: 'top' }], signal);
  assert.deepEqual(await filesOf(store, ONE), ['base=large', 'top=first']);
  await store.prune(new Set([TWO]));
  assert.equal(await store.archive(ONE), null);
  assert.deepEqual(await filesOf(store, TWO), ['base=large', 'top=second', 'again=top']);
  assert.equal((await readdir(join(directory.path, 'blobs'))).length, 2);
});

test('an image with a wrong layer is not kept', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'images-'));
  const store = new ImageStore(directory.path);
  await assert.rejects(store.keep(ONE, [{ ...file('base', 'changed'), digest: TWO }], signal), /does not match/);
  assert.deepEqual([store.has(ONE), await readdir(join(directory.path, 'blobs'))], [false, []]);
});
