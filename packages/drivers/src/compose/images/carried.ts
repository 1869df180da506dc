// Brings a release's images from another member of a region into this machine's store and Docker.
import { type Digest, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { imageName } from '@idunn/kernel/dockerfile';
import { writeDurably } from '@idunn/release';
import { makeDirectory } from '@idunn/system/files';
import { BLOB, decompressed } from '../../runtime/containers/store/blobs.ts';
import type { ArchiveFile, ArchiveList, ImageStore } from '../../runtime/containers/store/store.ts';
import type { ComposeContext } from '../context.ts';
import { noteArrival } from './arrived.ts';
import { inspectImage, tagImage } from './engine.ts';
import { loadCopy } from './in-backup.ts';
import { type ImageEntry, localId, localIdFile } from './list.ts';
import { heldName, imagePlaces, repositoryOf } from './names.ts';
import { pulledFile } from './pull.ts';

/** The files of each image of a release, by the image's sealed id. */
export type CarriedImages = Readonly<Record<Digest, ArchiveList>>;

export interface ArrivingImages {
  readonly images: CarriedImages;
  /** A blob as the other machine stores it. The stream throws if the blob cannot be read. */
  readonly download: (blob: string) => AsyncIterable<Uint8Array>;
}

interface Receiving extends ArrivingImages {
  readonly context: ComposeContext;
  readonly store: ImageStore;
  readonly target: string;
  readonly signal: AbortSignal;
}

/**
 * Downloads the layers that the store lacks, and loads the image unless Docker has it. Call it under the store's lock.
 */
export async function receiveImage(work: Receiving, service: string, entry: ImageEntry): Promise<Outcome<unknown>> {
  const { context, store, target } = work;
  const id = localId(context, entry.id);
  const kept = store.has(id) ? ok(null) : await keep(work, entry.id, id);
  const had = kept.ok ? await inspectImage(context.engine, id) : kept;
  if (!had.ok) return had;
  const loaded = had.value === null ? await load(work, service, entry) : ok(id);
  if (!loaded.ok) return loaded;
  return tagImage(context.engine, loaded.value, heldName(repositoryOf(context, target), loaded.value));
}

/** I2: the store checks each blob against the digest in its name, and the package's signature covers the names. */
async function keep(work: Receiving, sealedId: Digest, id: Digest): Promise<Outcome<unknown>> {
  const { images, download, store, target, signal } = work;
  const files = images[sealedId]?.map((file): ArchiveFile => {
    if ('link' in file) return file;
    const digest: Digest = `sha256:${BLOB.exec(file.blob)?.[1]}`;
    return { name: file.name, digest, content: () => decompressed(download(file.blob)) };
  });
  if (files === undefined) return refused(refusal('package-damaged', `The package lacks the image ${sealedId}.`));
  return store.keep(id, files, signal).then(ok, (error: unknown) => {
    const reason = `An image of ${target} did not come from the bucket: ${messageOf(error).replace(/\.$/, '')}.`;
    return refused(refusal('image-unavailable', reason, { remedy: 'Check the bucket, and the free disk space.' }));
  });
}

async function load(work: Receiving, service: string, entry: ImageEntry): Promise<Outcome<Digest>> {
  const { context, store } = work;
  const keptId = localId(context, entry.id);
  const archive = await store.archive(keptId);
  if (archive === null) throw new TypeError('an image is kept before it is loaded');
  const loaded = await loadCopy(work, `the image of ${service}`, archive, 'region');
  if (!loaded.ok) return loaded;
  const id = loaded.value.Id;
  if (id !== keptId) {
    const kept = await keep(work, entry.id, id);
    if (!kept.ok) return kept;
    await noteLocalId(context, entry.id, id);
  }
  const named = await nameAsPulled(context, id, entry.name);
  return named.ok ? ok(id) : named;
}

export async function noteLocalId(context: ComposeContext, sealedId: Digest, id: Digest): Promise<void> {
  await makeDirectory(imagePlaces(context).localIds);
  await writeDurably(localIdFile(context, sealedId), id, 0o600);
}

/**
 * Gives a ready-made image its tag, as a pull would. A tag that Docker has stays as it is, because other projects may
 * use it.
 */
async function nameAsPulled(context: ComposeContext, id: Digest, name: string | null): Promise<Outcome<unknown>> {
  const parsed = name === null || name.includes('@') ? null : imageName(name);
  if (parsed === null) return ok(null);
  const tag = parsed.reference;
  const other = await inspectImage(context.engine, tag);
  if (!other.ok) return other;
  await noteArrival(context, id, other.value?.Id ?? id);
  if (other.value !== null) return other;
  const tagged = await tagImage(context.engine, id, tag);
  const image = tagged.ok ? await inspectImage(context.engine, id) : tagged;
  if (!image.ok) return image;
  // Note the tag as Docker writes it, so that it goes with the last release that uses the image.
  const names = image.value?.RepoTags.filter((one) => imageName(one)?.repository === parsed.repository) ?? [];
  await makeDirectory(imagePlaces(context).pulled);
  await writeDurably(pulledFile(context, id), JSON.stringify(names), 0o600);
  return image;
}
