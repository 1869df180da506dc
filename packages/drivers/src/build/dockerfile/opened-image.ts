// Adds the layers that let the binding's user do what the image's own user could.
import { pipeline } from 'node:stream';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { type Digest, digestJson, isDigest, parseJsonOrNull } from '@idunn/kernel';
import { type AddEntry, tarOf } from '@idunn/release/tar';
import { z } from 'zod';
import { imageConfigSchema } from '../../runtime/containers/model.ts';
import { type ImageBlob, readBlob } from '../../runtime/containers/store/blobs.ts';
import { homeOf, RULES_VERSION } from './open-up.ts';
import { addPermissions } from './permission-layer.ts';
import type { StagedImage, StagedLayers } from './staged-layers.ts';

/** Moves these caches to `/tmp`. uv and npm need a writable cache, and the build's caches in the home are read-only. */
const CACHES = ['UV_CACHE_DIR=/tmp/uv-cache', 'npm_config_cache=/tmp/npm-cache'];
/**
 * This file records the permission layer that was computed after each image layer. The next build can then resume at
 * the first layer that changed.
 */
const NOTE_FILE = 'permissions.json';
/**
 * The size limit of the top permission layer, which the container engine unpacks for every build. A larger permission
 * layer is inserted directly above the image layer that filled it, and is reused while that layer is unchanged.
 */
const CARRIED_LIMIT_BYTES = 4 * 2 ** 20;
/** What an entry takes on a disk besides its content. */
const ENTRY_BYTES = 4_096;
const GZIP_FIRST_BYTE = 0x1f;

const permissionsSchema = z.object({
  digest: z.string().refine(isDigest),
  unpackedBytes: z.int(),
  home: z.string().nullable(),
});
const noteSchema = z.record(z.string(), permissionsSchema);
const documentSchema = z.looseObject({
  created: z.string().nullish(),
  config: imageConfigSchema.loose().default({}),
  rootfs: z.looseObject({ diff_ids: z.array(z.string()) }),
  history: z.array(z.unknown()).nullish(),
});

type ImageDocument = z.infer<typeof documentSchema>;
type Permissions = z.infer<typeof permissionsSchema> & ImageBlob;
/** `diffId` is the digest of the layer's plain tar. */
type Layer = ImageBlob & { readonly diffId: string | undefined };

/** Returns the image with its permission layers. `spare` lists the blobs that the next build may resume from. */
export async function openedImage(
  staged: StagedLayers,
  image: StagedImage,
): Promise<StagedImage & { readonly spare: readonly ImageBlob[] }> {
  const document = documentSchema.parse(JSON.parse(image.config.toString()));
  const earlier = noteSchema.safeParse(parseJsonOrNull(await staged.earlierNote(NOTE_FILE))).data ?? {};
  const permissionsByKey: Record<string, Permissions> = {};
  const layers: Layer[] = [];
  let key: Digest = digestJson([RULES_VERSION, document.config.User ?? '', document.config.WorkingDir ?? '']);
  let permissions: Permissions | undefined;

  for (const [index, blob] of image.layers.entries()) {
    const layer = { ...blob, diffId: document.rootfs.diff_ids[index] };
    // The key covers this layer and all below it, so an earlier result is reused only if none of them has changed.
    key = digestJson([key, layer.digest]);
    const noted = earlier[key];
    const storedBlob = noted && staged.find(noted.digest);
    permissions = storedBlob
      ? { ...noted, ...storedBlob }
      : await permissionsAfter(staged, layer, permissions, document);
    permissionsByKey[key] = permissions;
    layers.push(layer);
    const isTop = index === image.layers.length - 1 && permissions.unpackedBytes > 0;
    if (isTop || isFull(permissions)) layers.push({ ...permissions, diffId: permissions.digest });
  }

  await staged.writeNote(NOTE_FILE, JSON.stringify(noteSchema.parse(permissionsByKey)));
  const config = Buffer.from(JSON.stringify(withLayers(document, layers, permissions?.home ?? null)));
  return { config, layers, spare: Object.values(permissionsByKey) };
}

const isFull = ({ unpackedBytes }: Permissions): boolean => unpackedBytes > CARRIED_LIMIT_BYTES;

async function permissionsAfter(
  staged: StagedLayers,
  layer: Layer,
  before: Permissions | undefined,
  { config }: ImageDocument,
): Promise<Permissions> {
  const workingDirectory = (config.WorkingDir ?? '').replace(/\/$/, '') || '/app';
  // A full permission layer is already part of the image, so the next one starts empty.
  const below = before === undefined || isFull(before) ? null : readBlob(before.file);
  let unpackedBytes = 0;
  let home = before?.home ?? null;
  const fill = async (add: AddEntry): Promise<void> => {
    const addAndCount: AddEntry = (header, content) => {
      unpackedBytes += ENTRY_BYTES + (header.size ?? 0);
      return add(header, content);
    };
    const accounts = await addPermissions(
      addAndCount,
      { below, layer: plainTar(layer, staged.signal) },
      workingDirectory,
    );
    if (accounts !== null) home = homeOf(config.User ?? '', accounts);
  };
  const blob = await staged.put({ name: 'a permission layer', digest: null, content: () => tarOf(fill) });
  return { ...blob, unpackedBytes, home };
}

/** containerd's store keeps a layer compressed, with gzip or zstd. */
async function* plainTar({ file, digest, diffId }: Layer, signal: AbortSignal): AsyncGenerator<Buffer> {
  let tar: AsyncIterable<Buffer> = readBlob(file);
  if (digest !== diffId) {
    // The callback ignores an error, because the loop receives it.
    tar = pipeline(tar, (await isGzip(file)) ? createGunzip() : createZstdDecompress(), () => {});
  }
  for await (const chunk of tar) {
    signal.throwIfAborted();
    yield chunk;
  }
}

async function isGzip(file: string): Promise<boolean> {
  for await (const chunk of readBlob(file)) return chunk[0] === GZIP_FIRST_BYTE;
  return false;
}

function withLayers(document: ImageDocument, layers: readonly Layer[], home: string | null): object {
  const { created, config, rootfs, history } = document;
  const imageVariables = config.Env ?? [];
  const isUnset = (line: string): boolean =>
    imageVariables.every((variable) => variable.split('=')[0] !== line.split('=')[0]);
  // The binding's user has no home in the image, so use the home of the image's user. The build may have installed
  // packages there.
  const variables = (home === null ? [] : [`HOME=${home}`, ...CACHES]).filter(isUnset);
  // A history must have one entry for each layer.
  const steps = layers.slice(rootfs.diff_ids.length).map(() => ({ created, created_by: 'idunn: permissions' }));
  return {
    ...document,
    config: { ...config, Env: [...imageVariables, ...variables] },
    rootfs: { ...rootfs, diff_ids: layers.map(({ diffId }) => diffId) },
    history: history?.length ? [...history, ...steps] : undefined,
  };
}
