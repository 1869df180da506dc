import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { zstdCompressSync } from 'node:zlib';
import { digestBytes } from '@idunn/kernel';
import { hexOf, readBlob } from '../../runtime/containers/store/blobs.ts';
import { StagedLayers } from './staged-layers.ts';

for (const [what, lent, bytes, isTaken] of [
  ['the right content', zstdCompressSync('base'), 4, true],
  ['another content', zstdCompressSync('else'), 4, false],
  ['a wrong size', zstdCompressSync('base'), 5, false],
  ['no compression', Buffer.from('not zstd at all'), 4, false],
] as const) {
  test(`another release’s layer with ${what} is ${isTaken ? 'taken' : 'read from the engine'}`, async (t) => {
    const directory = await mkdtemp(join(tmpdir(), 'idunn-layers-'));
    t.after(() => rm(directory, { recursive: true }));
    const staged = new StagedLayers(directory, [], t.signal, async (layer, into) => {
      const file = join(into, `${hexOf(layer)}-${bytes}.zst`);
      await writeFile(file, lent);
      return file;
    });
    const content = t.mock.fn(() => [Buffer.from('base')]);
    const { file } = await staged.put({ name: 'base', digest: digestBytes('base'), content });
    assert.equal(await text(readBlob(file)), 'base');
    assert.equal(content.mock.callCount(), isTaken ? 0 : 1);
    assert.deepEqual(await readdir(directory), [basename(file)]);
  });
}
