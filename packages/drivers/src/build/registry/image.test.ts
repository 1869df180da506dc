import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { gunzipSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { digestBytes, ok } from '@idunn/kernel';
import { descriptorOf, type RegistryPort } from '@idunn/release';
import { OCI_LAYER } from '../../runtime/containers/model.ts';
import { OWN_ARCHITECTURE, readBase } from './base-image.ts';
import { writeLayer } from './layer.ts';

test('a layer is compressed once, however its bytes arrive', async () => {
  await using work = await mkdtempDisposable(join(tmpdir(), 'idunn-layer-'));
  const [file, plain] = [join(work.path, 'layer'), randomBytes(1_000)];
  const kinds = [
    [plain, 'gzip'],
    [gzipSync(plain), 'gzip'],
    [zstdCompressSync(plain), 'zstd'],
  ] as const;
  for (const [bytes, kind] of kinds) {
    for (const pieces of [[bytes], [bytes.subarray(0, 1), bytes.subarray(1, 9), bytes.subarray(9)]]) {
      const found = await writeLayer(Readable.from(pieces), file, new AbortController().signal);
      const written = await readFile(file);
      assert.deepEqual(found, { blob: descriptorOf(`${OCI_LAYER}+${kind}`, written), read: digestBytes(bytes) });
      assert.deepEqual(bytes === plain ? gunzipSync(written) : written, bytes);
    }
  }
});

test('of an index, the Linux image of this architecture is the base', async () => {
  await using work = await mkdtempDisposable(join(tmpdir(), 'idunn-index-'));
  const blobs = new Map<string, Buffer>();
  const put = (json: object) => {
    const bytes = Buffer.from(JSON.stringify(json));
    blobs.set(digestBytes(bytes), bytes);
    return descriptorOf('application/json', bytes);
  };
  const registry: Partial<RegistryPort> = {
    manifest: async (digest) => ok(blobs.get(digest) ?? assert.fail(digest)),
    download: ({ blob, file }) => writeFile(file, blobs.get(blob.digest) ?? '').then(ok),
  };
  const read = async (...names: readonly string[]) => {
    const manifests = names.map((name) => {
      const [os, architecture] = name.split('/');
      const config = put({ os, architecture, rootfs: { diff_ids: [] } });
      return { ...put({ schemaVersion: 2, config, layers: [] }), platform: { os, architecture } };
    });
    const base = await readBase(registry as RegistryPort, `a@${put({ manifests }).digest}`, join(work.path, 'config'));
    return [base.document.architecture, base.isMultiPlatform];
  };
  const own = OWN_ARCHITECTURE;
  assert.deepEqual(await read(`windows/${own}`, 'linux/mips', `linux/${own}`), [own, true]);
  assert.deepEqual(await read('unknown/unknown', 'linux/mips'), ['mips', false]);
  await assert.rejects(read(`windows/${own}`), /is no image for Linux/);
});
