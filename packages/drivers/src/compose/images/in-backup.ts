// A backup holds the images that the compose file names and that no registry has. Nothing else could bring them to a
// new server.
import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { type Digest, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { MARKS } from '@idunn/kernel/messages';
import { tarEntries, tarOf } from '@idunn/release/tar';
import { makeDirectory, namesIn, unlinkIfThere } from '@idunn/system/files';
import { z } from 'zod';
import { hexOf } from '../../runtime/containers/store/blobs.ts';
import { ImageStore } from '../../runtime/containers/store/store.ts';
import type { ComposeContext } from '../context.ts';
import { dataDirectory, PLAIN_PATH } from '../names.ts';
import type { ImageWork } from './call.ts';
import { type EngineImage, inspectImage, loadImage } from './engine.ts';
import type { ImageList } from './list.ts';
import { imagePlaces } from './names.ts';
import { hasNoRegistry } from './registry.ts';

const DOCUMENT_LIMIT_BYTES = 1_024 ** 2;
/** The two files in which an archive can tag its images. Parsing drops those tags. */
const WITHOUT_TAGS: ReadonlyMap<string, z.ZodType> = new Map<string, z.ZodType>([
  ['manifest.json', z.array(z.object({ Config: z.string(), Layers: z.array(z.string()).nullish() }))],
  [
    'index.json',
    z.object({
      schemaVersion: z.int(),
      manifests: z.array(z.object({ mediaType: z.string().optional(), digest: z.string(), size: z.int() })),
    }),
  ],
]);
const PLAIN_FILE = /^(?:blobs\/sha256\/[0-9a-f]{64}|oci-layout)$/;

const folderIn = (root: string): string => join(dataDirectory({ root }), PLAIN_PATH, 'images');
const prefixOf = (name: string, id?: Digest): string => `${encodeURIComponent(name)}=${id ? hexOf(id) : ''}`;

/** Writes those images into a copy of the state root. Returns a note for each that the backup lacks. */
export async function addImages(
  context: ComposeContext,
  images: ImageList,
  root: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const store = new ImageStore(imagePlaces(context).store);
  const notes: string[] = [];
  for (const [name, entry] of new Map(Object.values(images).map((one) => [one.name, one]))) {
    if (name === null || !hasNoRegistry(context, entry)) continue;
    const file = join(folderIn(root), `${prefixOf(name, entry.id)}.tar`);
    const write = async (archive: AsyncIterable<Uint8Array>): Promise<void> => {
      await makeDirectory(folderIn(root));
      await pipeline(archive, createWriteStream(file, { mode: 0o600 }), { signal });
    };
    try {
      const kept = await store.archive(entry.id);
      // Just after a deployment, the store may still be copying the image.
      const written = kept
        ? ok(await write(kept))
        : await context.engine.download(`/images/${entry.id}/get`, signal, write);
      if (!written.ok) throw new Error(written.refusal.reason);
    } catch (error) {
      await unlinkIfThere(file);
      notes.push(`${MARKS.noImage}${name}, which no registry has: ${messageOf(error).replace(/\.$/, '')}`);
    }
  }
  return notes;
}

/**
 * Loads the image `name` from the backup that was restored into `root`. Returns `null` if that has none, or another one
 * than `sealedId`.
 */
export async function loadRestoredImage(
  work: ImageWork,
  root: string,
  name: string,
  sealedId?: Digest,
): Promise<Outcome<EngineImage> | null> {
  const file = (await namesIn(folderIn(root))).find((one) => one.startsWith(prefixOf(name, sealedId)));
  return file === undefined ? null : loadCopy(work, name, untagged(fileChunks(join(folderIn(root), file))));
}

/** Loads the archive of one image, which must have no tags. */
export async function loadCopy(
  { context, signal }: Pick<ImageWork, 'context' | 'signal'>,
  name: string,
  archive: Readable,
  owner = 'backup',
): Promise<Outcome<EngineImage>> {
  const loaded = await loadImage(context.engine, archive, signal);
  // The id is taken from Docker, because it differs between its two image stores.
  const id = loaded.ok ? /Loaded image ID: (sha256:[0-9a-f]{64})/.exec(loaded.value)?.[1] : undefined;
  const image = id === undefined ? null : await inspectImage(context.engine, id);
  if (image?.ok && image.value !== null) return ok(image.value);
  const why = loaded.ok ? loaded.value.trim() : loaded.refusal.reason;
  return refused(refusal('image-unavailable', `The ${owner}’s copy of ${name} could not be loaded: ${why}`));
}

/** I11: a backup may have been uploaded, and a tag in it would replace the image of another project. */
export const untagged = (archive: AsyncIterable<Uint8Array>): Readable =>
  tarOf(async (add) => {
    for await (const entry of tarEntries(archive)) {
      const { name, type, size } = entry.header;
      const schema = size <= DOCUMENT_LIMIT_BYTES ? WITHOUT_TAGS.get(name) : undefined;
      if (type !== 'file') continue;
      if (schema !== undefined) await add({ name }, JSON.stringify(schema.parse(await json(entry))));
      else if (PLAIN_FILE.test(name)) await add({ name, size }, entry as AsyncIterable<Buffer>);
    }
  });
