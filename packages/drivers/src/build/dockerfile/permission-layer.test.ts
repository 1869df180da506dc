import assert from 'node:assert/strict';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { tarEntries, tarOf } from '@idunn/release/tar';
import { addPermissions } from './permission-layer.ts';

/** Each entry is `NAME MODE [CONTENT]`. A directory's name ends with a slash, and a link's with `@`. */
const layerOf = (entries: readonly string[]): Readable =>
  tarOf(async (add) => {
    for (const [name = '', mode = '0', content] of entries.map((line) => line.split(' '))) {
      const type = name.endsWith('/') ? 'directory' : name.endsWith('@') ? 'symlink' : 'file';
      await add({ name: name.replace('@', ''), type, mode: Number.parseInt(mode, 8) }, content);
    }
  });

/** The permission layer on top of these layers. */
async function above(...layers: readonly (readonly string[])[]): Promise<readonly string[]> {
  const top = layers.reduce(
    (below, entries) =>
      tarOf(async (add) => void (await addPermissions(add, { below, layer: layerOf(entries) }, '/app'))),
    layerOf([]),
  );
  const lines: string[] = [];
  for await (const entry of tarEntries(top)) {
    lines.push(`${entry.header.name} ${entry.header.mode.toString(8)} ${await text(entry)}`.trim());
  }
  return lines;
}

const BASE = ['app/ 755', 'app/conf/ 700', 'app/conf/key 600 old'];

test('an opened file stays through later layers, below parents with their newest modes', async () => {
  const system = ['./ 755', './usr/ 755', './usr/lib/ 755', './usr/key 600 private', './usr/plain 644 public'];
  assert.deepEqual(await above(system, ['usr/ 555'], []), ['usr 555', 'usr/key 660 private']);
  assert.deepEqual(await above(['app/empty 600'], []), ['app 775', 'app/empty 660']);
});

test('a file that a later layer replaces never comes back with its old content', async () => {
  assert.deepEqual(await above(BASE, ['app/conf/key 644 new']), ['app 775', 'app/conf 770']);
  assert.deepEqual(await above(BASE, ['app/conf/key 600 new']), ['app 775', 'app/conf 770', 'app/conf/key 660 new']);
  assert.deepEqual(await above(BASE, ['app/conf@ 777']), ['app 775']);
});

test('a deleted file or directory stays deleted', async () => {
  assert.deepEqual(await above(BASE, ['app/conf/.wh.key']), ['app 775', 'app/conf 770']);
  assert.deepEqual(await above(BASE, ['.wh.app']), []);
  assert.deepEqual(await above(BASE, ['app/ 755', 'app/conf/ 755', 'app/.wh..wh..opq']), ['app 775', 'app/conf 775']);
});
