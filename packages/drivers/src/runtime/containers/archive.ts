import { createHash, type Hash } from 'node:crypto';
import { posix } from 'node:path';
import { pipeline, type Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { createGunzip } from 'node:zlib';
import type { Digest } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { type TarEntry, tarEntries, tarOf } from '@idunn/release/tar';
import { z } from 'zod';
import { imageConfigSchema } from './model.ts';

/** Limits on the JSON documents kept in memory while an archive is read: the size of one, and their number. */
const DOCUMENT_LIMIT_BYTES = 1_048_576;
const DOCUMENT_LIMIT = 256;
const MANIFEST = 'manifest.json';
/** The files that give an image names. */
const NAMING = new Set([MANIFEST, 'repositories', 'index.json', 'oci-layout']);

const manifestSchema = z.tuple([z.object({ Config: z.string(), Layers: z.array(z.string()) })]);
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
  return { file, digest: `sha256:${hash.digest('hex')}`, manifest, document, ...read(manifest.Config, configSchema) };
}

/** Streams the archive with `name` as its only tag. Its own tags could overwrite other images in the engine (I11). */
export function renamed({ file, manifest }: ImageArchive, name: string): Readable {
  return tarOf(async (add) => {
    for await (const entry of entriesOf(file)) {
      if (!NAMING.has(nameOf(entry.header.name))) await add(entry.header, entry.header.type === 'file' ? entry : '');
    }
    await add({ name: MANIFEST }, JSON.stringify([{ ...manifest, RepoTags: [name] }]));
  });
}

/** The layers in the archive's own order, each with its diff id. A link only repeats another layer. */
export async function* layersOf({ file, manifest, rootfs }: ImageArchive): AsyncGenerator<readonly [string, TarEntry]> {
  const names = manifest.Layers.map(nameOf);
  for await (const entry of entriesOf(file)) {
    const id = rootfs.diff_ids[names.indexOf(nameOf(entry.header.name))];
    if (id !== undefined && entry.header.type === 'file') yield [id, entry];
  }
}

const nameOf = (path: string): string => posix.resolve('/', path).slice(1);

/** `hash` takes the bytes of the file as they are read. */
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
