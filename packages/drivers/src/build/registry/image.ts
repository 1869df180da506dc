import { mkdir, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { digestBytes, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { imageName } from '@idunn/kernel/dockerfile';
import {
  type BlobTransfer,
  descriptorOf,
  OCI_MANIFEST,
  type OciDescriptor,
  type OpenRegistry,
  type RegistryPort,
} from '@idunn/release';
import { layersOf, readImageArchive } from '../../runtime/containers/archive.ts';
import { type ContainerImage, imageConfigSchema, OCI_CONFIG } from '../../runtime/containers/model.ts';
import { documentOf, type ImageParts, OWN_ARCHITECTURE, readBase } from './base-image.ts';
import { must, RegistryFault } from './fault.ts';
import { type LayerFile, layerOf, writeLayer } from './layer.ts';

const MEGABYTE = 1_000_000;
/** A transfer reports its progress after this many bytes. */
const REPORT_BYTES = 20 * MEGABYTE;
const EMPTY: ImageParts = {
  document: { os: 'linux', architecture: OWN_ARCHITECTURE, config: {}, rootfs: { type: 'layers', diff_ids: [] } },
  layers: [],
};

export interface ImageOrder {
  /** The base image: `NAME@sha256:…`, an archive from `podman save`, or `null` for an empty image. */
  readonly base: string | { readonly archive: string } | null;
  /** These files become one more layer. If there are none and `base` is a name, nothing is pushed. */
  readonly files: readonly LayerFile[];
  readonly repository: string;
  /** The start of the tag. Nothing is pulled by the tag, but registries delete images that have none. */
  readonly name: string;
  /** The layers of earlier pushes. One that the registry still has is not compressed again. */
  readonly known: PushedImage['layers'];
  /** A temporary directory for one layer at a time. It is deleted afterwards. */
  readonly scratch: string;
  readonly open: OpenRegistry;
  readonly signal: AbortSignal;
  readonly say: (text: string) => void;
}

export interface PushedImage {
  /** `REPOSITORY@sha256:…` */
  readonly reference: string;
  /** As in the node label `kubernetes.io/arch`. `null`: the reference names an index with several. */
  readonly architecture: string | null;
  readonly config: ContainerImage['Config'];
  /** By diff id. Empty for an image that is used as it is. */
  readonly layers: Readonly<Record<string, OciDescriptor | undefined>>;
}

type Push = ImageOrder & { readonly registry: RegistryPort; readonly file: string };

/** Puts an image together in a registry, without a container engine. The same order gives the same digest. */
export async function pushImage(order: ImageOrder): Promise<Outcome<PushedImage>> {
  const { base, repository, scratch, open, signal } = order;
  const clear = (): Promise<void> => rm(scratch, { recursive: true, force: true });
  try {
    await clear();
    await mkdir(scratch, { recursive: true, mode: 0o700 });
    const push = { ...order, registry: await open(repository, 'push', signal), file: join(scratch, 'blob') };
    if (typeof base === 'string') return ok(await pushOnto(base, push));
    return ok(await complete(base === null ? EMPTY : await pushArchive(base.archive, push), push));
  } catch (error) {
    if (signal.aborted) return refused(refusal('work-aborted', `The push to ${repository} was withdrawn.`));
    if (!(error instanceof RegistryFault)) throw error;
    if (error.code !== 'package-unknown') return refused(refusal(error.code, error.message));
    const remedy = `Check service.image in the recipe, and that the repository ${repository} exists.`;
    return refused(refusal('image-unavailable', error.message, { remedy }));
  } finally {
    await clear();
  }
}

async function pushOnto(base: string, push: Push): Promise<PushedImage> {
  const { repository, reference } = imageName(base) ?? { repository: base.replace(/@.*/, ''), reference: base };
  const source = await push.open(repository, 'pull', push.signal);
  const parts = await readBase(source, reference, push.file);
  if (push.files.length === 0) {
    const architecture = parts.isMultiPlatform ? null : parts.document.architecture;
    return { reference, architecture, config: imageConfigSchema.parse(parts.document.config), layers: {} };
  }
  for (const [at, blob] of parts.layers.entries()) {
    if (await isHeld(blob, push, repository)) continue;
    const layer = `layer ${at + 1} of ${parts.layers.length}`;
    must(await source.download(reported(`pulling ${layer} from ${repository}`, blob, push)));
    must(await push.registry.upload(reported(`pushing ${layer}`, blob, push)));
  }
  return complete(parts, push);
}

async function pushArchive(file: string, push: Push): Promise<ImageParts> {
  const name = `The artifact ${basename(file)}`;
  const unusable = (why: unknown): never => {
    throw new RegistryFault('image-unusable', `${name} is no image archive: ${messageOf(why)}.`);
  };
  const archive = await readImageArchive(file).catch(unusable);
  const document = documentOf(archive.document, name);
  const ids = document.rootfs.diff_ids;
  const blobs = new Map<string, OciDescriptor>();
  for await (const [id, content] of layersOf(archive)) {
    let blob = push.known[id];
    if (blob === undefined || !(await isHeld(blob, push))) {
      ({ blob } = await writeLayer(content, push.file, push.signal));
      must(await push.registry.upload(reported(`pushing layer ${blobs.size + 1} of ${ids.length}`, blob, push)));
    }
    blobs.set(id, blob);
  }
  return { document, layers: ids.map((id) => blobs.get(id) ?? unusable(`it lacks the layer ${id}`)) };
}

async function append({ document, layers }: ImageParts, push: Push): Promise<ImageParts> {
  const { blob, read } = await writeLayer(layerOf(push.files), push.file, push.signal);
  must(await push.registry.upload(reported(`pushing the files of ${push.name}`, blob, push)));
  const rootfs = { ...document.rootfs, diff_ids: [...document.rootfs.diff_ids, read] };
  // A history must have one entry for each layer.
  const history = document.history?.length ? [...document.history, { created_by: 'idunn' }] : undefined;
  return { document: { ...document, rootfs, history }, layers: [...layers, blob] };
}

/** Pushes the remaining parts. The manifest goes last, so that the registry never lists an incomplete image. */
async function complete(base: ImageParts, push: Push): Promise<PushedImage> {
  const { registry, file, name, repository } = push;
  const { document, layers } = push.files.length === 0 ? base : await append(base, push);
  const bytes = Buffer.from(JSON.stringify(document));
  const config = descriptorOf(OCI_CONFIG, bytes);
  await writeFile(file, bytes);
  must(await registry.upload({ blob: config, file, at: () => {} }));
  const manifest = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: OCI_MANIFEST, config, layers }));
  const digest = digestBytes(manifest);
  const put = await registry.putManifest(`${name}-${digest.slice(7, 19)}`, manifest);
  // Ignore a refusal if the manifest is already there. Two releases may share an image, and a registry with immutable
  // tags refuses the second push.
  if (!put.ok && !(await registry.manifest(digest)).ok) must(put);
  return {
    reference: `${repository}@${digest}`,
    architecture: document.architecture,
    config: imageConfigSchema.parse(document.config),
    layers: Object.fromEntries(document.rootfs.diff_ids.map((id, at) => [id, layers[at]])),
  };
}

const isHeld = async ({ digest }: OciDescriptor, { registry }: Push, from?: string): Promise<boolean> =>
  must((await registry.holds?.(digest, from)) ?? ok(false));

function reported(what: string, blob: OciDescriptor, { file, say }: Push): BlobTransfer {
  const total = `${Math.max(blob.size / MEGABYTE, 0.1).toFixed(1)} MB`;
  let saidBytes = 0;
  say(`${what}: ${total}`);
  const at = (bytes: number): void => {
    if (bytes - saidBytes < REPORT_BYTES) return;
    saidBytes = bytes;
    say(`${what}: ${Math.floor(bytes / MEGABYTE)} of ${total}`);
  };
  return { blob, file, at };
}
