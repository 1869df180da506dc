// Reads an image straight from the files of Docker or Podman. `docker save` always reads every layer, but this way
// Idunn's store can skip the layers that it has. These file layouts are no stable interface, so each blob must match
// its digest.
import { existsSync, lstatSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { type Digest, digestBytes, isDigest } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { giveWay, SMALL_FILE_BYTES } from '@idunn/release';
import { z } from 'zod';
import { blobName, hexOf } from './blobs.ts';
import type { ArchiveFile } from './store.ts';
import { assertAllMapped } from './unmapped-files.ts';

const CONTENT = 'io.containerd.content.v1.content/blobs/sha256';
/** The root of a containerd that the system runs. */
const CONTAINERD = '/var/lib/containerd';
const READ_BYTES = 1_048_576;

const digest = z.string().refine(isDigest);
const descriptor = z.object({ digest });
const configSchema = z.object({ rootfs: z.object({ diff_ids: z.array(digest).nullish() }) });
const documentSchema = z.object({
  mediaType: z.string(),
  manifests: z.array(descriptor).default([]),
  config: descriptor.optional(),
  layers: z.array(descriptor).default([]),
});
const podmanLayersSchema = z.array(z.object({ id: z.string(), 'diff-digest': z.string().optional() }));
/** A line of tar-split: bytes of the tar itself in `payload` (type 2), or the content of a file (type 1). */
const partSchema = z.object({
  type: z.int(),
  name: z.string().optional(),
  name_raw: z.base64().optional(),
  size: z.int().default(0),
  payload: z.string().nullish(),
});

/** The files of the image's archive, or `null` if the container engine's store has an unknown layout. */
export async function engineFiles(root: string, id: Digest): Promise<readonly ArchiveFile[] | null> {
  const config = join(root, 'image/overlay2/imagedb/content/sha256', hexOf(id));
  if (existsSync(config)) return unpackedFiles(id, await readFile(config), (_, chain) => dockerLayer(root, chain));
  const podmanConfig = join(root, 'overlay-images', hexOf(id), `=${Buffer.from(id).toString('base64')}`);
  if (existsSync(podmanConfig))
    return unpackedFiles(id, await readFile(podmanConfig), (layer) => podmanLayer(root, layer));
  const stores = [join(root, 'containerd/daemon', CONTENT), join(CONTAINERD, CONTENT)];
  const blobs = stores.find((directory) => existsSync(join(directory, hexOf(id))));
  return blobs === undefined ? null : containerdFiles(blobs, id);
}

const jsonFile = (name: string, value: unknown): ArchiveFile => {
  const bytes = Buffer.from(JSON.stringify(value));
  return { name, digest: digestBytes(bytes), content: () => [bytes] };
};

const manifestOf = (config: Digest, layers: readonly Digest[]): ArchiveFile =>
  jsonFile('manifest.json', [{ Config: blobName(config), Layers: layers.map(blobName) }]);

/** The archive's files, from a store of unpacked layers. `chain` identifies a layer together with those below it. */
function unpackedFiles(
  id: Digest,
  config: Buffer,
  tarOf: (layer: Digest, chain: Digest) => AsyncIterable<Buffer>,
): readonly ArchiveFile[] {
  const layers = configSchema.parse(JSON.parse(config.toString())).rootfs.diff_ids ?? [];
  const files = new Map<Digest, ArchiveFile>([[id, { name: blobName(id), digest: id, content: () => [config] }]]);
  let below: Digest | null = null;
  for (const layer of layers) {
    const chain: Digest = below === null ? layer : digestBytes(`${below} ${layer}`);
    files.set(layer, { name: blobName(layer), digest: layer, content: () => tarOf(layer, chain) });
    below = chain;
  }
  return [...files.values(), manifestOf(id, layers)];
}

async function* dockerLayer(root: string, chain: Digest): AsyncGenerator<Buffer> {
  const record = join(root, 'image/overlay2/layerdb/sha256', hexOf(chain));
  const id = (await readFile(join(record, 'cache-id'), 'utf8')).trim();
  const unpacked = join(root, 'overlay2', id, 'diff');
  await assertAllMapped(root, unpacked);
  yield* layerTar(unpacked, join(record, 'tar-split.json.gz'));
}

async function* podmanLayer(root: string, layer: Digest): AsyncGenerator<Buffer> {
  const records = podmanLayersSchema.parse(
    JSON.parse(await readFile(join(root, 'overlay-layers/layers.json'), 'utf8')),
  );
  const id = records.find((record) => record['diff-digest'] === layer)?.id;
  if (id === undefined) throw new Error(`Podman lists no layer ${layer}`);
  yield* layerTar(join(root, 'overlay', id, 'diff'), join(root, 'overlay-layers', `${id}.tar-split.gz`));
}

/** Rebuilds a layer's tar. Docker and Podman keep its files unpacked, and all its other bytes in `splitFile`. */
async function* layerTar(unpacked: string, splitFile: string): AsyncGenerator<Buffer> {
  // The callback ignores an error, because the loop receives it.
  const split = pipeline(fileChunks(splitFile), createGunzip(), () => {}).setEncoding('utf8');
  let partialLine = '';
  for await (const text of split) {
    const lines = (partialLine + text).split('\n');
    partialLine = lines.pop() ?? '';
    for (const line of lines) {
      const { type, name, name_raw: raw = '', size, payload } = partSchema.parse(JSON.parse(line));
      if (type === 2) yield Buffer.from(payload ?? '', 'base64');
      else if (size > 0)
        yield* contentOf(join(unpacked, join('/', name ?? Buffer.from(raw, 'base64').toString())), size);
    }
  }
}

/** Reads only a regular file. The image chose the path, and must not make the daemon read a pipe or a device. */
async function* contentOf(path: string, size: number): AsyncGenerator<Buffer> {
  await giveWay();
  const stats = lstatSync(path);
  if (!stats.isFile() || stats.size !== size) throw new Error(`${path} is not the file of its layer`);
  if (size <= SMALL_FILE_BYTES) yield readFileSync(path);
  else yield* fileChunks(path, { highWaterMark: READ_BYTES });
}

/** The archive's files, from containerd's store. An image's id there is the digest of a manifest or of an index. */
async function containerdFiles(blobs: string, id: Digest): Promise<readonly ArchiveFile[]> {
  const pathOf = (blob: Digest): string => join(blobs, hexOf(blob));
  const top = await readFile(pathOf(id));
  const { mediaType, manifests } = documentSchema.parse(JSON.parse(top.toString()));
  // An index may list platforms that were never pulled, so missing manifests are skipped.
  const documents = [id, ...manifests.map((blob) => blob.digest).filter((blob) => existsSync(pathOf(blob)))];
  const blobDigests = new Set(documents);
  const images: ArchiveFile[] = [];
  for (const blob of documents) {
    const { config, layers } = documentSchema.parse(JSON.parse(await readFile(pathOf(blob), 'utf8')));
    for (const part of config === undefined ? layers : [config, ...layers]) blobDigests.add(part.digest);
    const digests = layers.map((layer) => layer.digest);
    if (config !== undefined) images.push(manifestOf(config.digest, digests));
  }
  const content = (blob: Digest) => () => fileChunks(pathOf(blob), { highWaterMark: READ_BYTES });
  return [
    ...[...blobDigests].map((blob) => ({ name: blobName(blob), digest: blob, content: content(blob) })),
    // An index lists the image before its attestations.
    ...images.slice(0, 1),
    jsonFile('oci-layout', { imageLayoutVersion: '1.0.0' }),
    jsonFile('index.json', { schemaVersion: 2, manifests: [{ mediaType, digest: id, size: top.length }] }),
  ];
}
