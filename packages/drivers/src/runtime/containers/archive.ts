import { createHash, type Hash } from 'node:crypto';
import { dirname, join, posix } from 'node:path';
import { pipeline } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { createGunzip } from 'node:zlib';
import { IMAGE_LAYERS } from '@idunn/config';
import { type Digest, isDigest, parseJsonOrNull } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { type TarEntry, type TarHeader, tarEntries } from '@idunn/release/tar';
import { z } from 'zod';
import { imageConfigSchema } from './model.ts';
import { blobName, blobsIn, readBlob } from './store/blobs.ts';

/** Limits on the JSON documents kept in memory while an archive is read: the size of one, and their number. */
const DOCUMENT_LIMIT_BYTES = 1_048_576;
const DOCUMENT_LIMIT = 256;
export const MANIFEST = 'manifest.json';
/** Only an archive that Idunn built has this file. */
export const BUILT = 'idunn.json';

const builtSchema = z.object({
  /** The id of the image as Docker or Podman built it, before any permission layer was added. */
  id: z.string().refine(isDigest),
  /** The sizes in bytes of the configuration and of each layer, by name. */
  sizes: z.record(z.string(), z.int()),
  /** Whether the archive contains its layers. If not, they are in the release's artifact `IMAGE_LAYERS`. */
  hasLayers: z.boolean(),
});
export type BuiltArchive = z.infer<typeof builtSchema>;

export const manifestSchema = z.tuple([z.object({ Config: z.string(), Layers: z.array(z.string()) })]);
const configSchema = z.object({
  architecture: z.string().optional(),
  config: imageConfigSchema.default({}),
  rootfs: z.object({ diff_ids: z.array(z.string()) }),
});

/** One image as `podman save` and `docker save` write it, plain or through gzip. */
export interface ImageArchive extends z.infer<typeof configSchema> {
  readonly file: string;
  readonly digest: Digest;
  readonly manifest: z.infer<typeof manifestSchema>[0];
  /** The image's whole configuration. */
  readonly document: unknown;
  readonly built: BuiltArchive | null;
}

/** Throws an error that describes the defect if the archive is invalid. */
export async function readImageArchive(file: string): Promise<ImageArchive> {
  const hash = createHash('sha256');
  const documents = new Map<string, string>();
  for await (const entry of entriesOf(file, hash)) {
    const isKept = (entry.header.size ?? 0) <= DOCUMENT_LIMIT_BYTES && documents.size < DOCUMENT_LIMIT;
    const text = isKept ? (await buffer(entry)).toString() : '';
    if (/^\s*[[{]/.test(text)) documents.set(nameOf(entry.header.name), text);
  }
  const read = <T>(name: string, schema: z.ZodType<T>): T => {
    const parsed = schema.safeParse(JSON.parse(documents.get(nameOf(name)) ?? 'null'));
    if (!parsed.success) throw new Error(`it has no ${name} that describes exactly one image`);
    return parsed.data;
  };
  const [manifest] = read(MANIFEST, manifestSchema);
  const document = read(manifest.Config, z.unknown());
  const built = builtSchema.safeParse(parseJsonOrNull(documents.get(BUILT) ?? '')).data ?? null;
  const digest: Digest = `sha256:${hash.digest('hex')}`;
  return { file, digest, manifest, document, built, ...read(manifest.Config, configSchema) };
}

type Content = AsyncIterable<unknown>;

/** The archive's entries, and the layers that lie beside it. Those are opened only if their content is read. */
export async function* filesOf({ file, manifest, built }: ImageArchive): AsyncGenerator<readonly [TarHeader, Content]> {
  for await (const entry of entriesOf(file)) yield [entry.header, entry];
  if (built?.hasLayers !== false) return;
  for (const blob of (await blobsIn(join(dirname(file), IMAGE_LAYERS))).values()) {
    const name = blobName(blob.digest);
    if (manifest.Layers.includes(name)) yield [{ name, type: 'file', size: blob.bytes }, readBlob(blob.file)];
  }
}

/** The layers in the archive's own order, each with its diff id. A link only repeats another layer. */
export async function* layersOf(archive: ImageArchive): AsyncGenerator<readonly [string, Content]> {
  const names = archive.manifest.Layers.map(nameOf);
  for await (const [header, content] of filesOf(archive)) {
    const id = archive.rootfs.diff_ids[names.indexOf(nameOf(header.name))];
    if (id !== undefined && header.type === 'file') yield [id, content];
  }
}

export const nameOf = (path: string): string => posix.resolve('/', path).slice(1);

/** Yields the entries of a tar file, plain or gzipped. The file's bytes are fed to `hash` as they are read. */
async function* entriesOf(file: string, hash?: Hash): AsyncGenerator<TarEntry> {
  async function* bytes(): AsyncGenerator<Buffer> {
    for await (const chunk of fileChunks(file, { highWaterMark: DOCUMENT_LIMIT_BYTES })) {
      hash?.update(chunk);
      yield chunk;
    }
  }
  const isGzip = (await buffer(fileChunks(file, { end: 1 }))).toString('hex') === '1f8b';
  // The callback ignores an error, because the caller's loop receives it.
  yield* tarEntries(isGzip ? pipeline(bytes(), createGunzip(), () => {}) : bytes());
}
