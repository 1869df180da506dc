import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import { tarOf } from '@idunn/release/tar';
import { blobName } from './blobs.ts';
import { savedFiles } from './keep.ts';
import { ImageStore } from './store.ts';

const [CONFIG, LAYER] = [blobName(digestBytes('config')), blobName(digestBytes('layer'))];
const MANIFEST = JSON.stringify([{ Config: CONFIG, Layers: [LAYER] }]);

const EXPORTS = [
  ['a whole export is kept', { [CONFIG]: 'config', [LAYER]: 'layer', 'manifest.json': MANIFEST }, null],
  ['an export without a layer is not kept', { [CONFIG]: 'config', 'manifest.json': MANIFEST }, /lacks blobs/],
  ['an export that lists no image is not kept', { [CONFIG]: 'config', 'manifest.json': 'null' }, /lacks the image/],
] as const;

for (const [name, files, fault] of EXPORTS) {
  test(name, async (t) => {
    await using directory = await mkdtempDisposable(join(tmpdir(), 'idunn-store-'));
    const [store, id] = [new ImageStore(directory.path), digestBytes('config')];
    const tar = tarOf(async (add) => {
      for (const [path, text] of Object.entries(files)) await add({ name: path }, text);
    });
    const keeping = store.keep(id, savedFiles(tar), t.signal);
    await (fault === null ? keeping : assert.rejects(keeping, fault));
    assert.equal(store.has(id), fault === null);
  });
}
