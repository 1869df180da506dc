// Gives Docker the images of a build that another fleet has made.
import { type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ImageBytes } from '@idunn/release';
import { makeDirectory } from '@idunn/system/files';
import { ImageStore } from '../../runtime/containers/store/store.ts';
import { projectDirectory } from '../names.ts';
import type { ImageWork } from './call.ts';
import { noteLocalId } from './carried.ts';
import { type EngineImage, inspectImage, tagImage } from './engine.ts';
import { loadCopy, untagged } from './in-backup.ts';
import { type ImageEntry, localId, readSealedImages } from './list.ts';
import { heldName, imagePlaces, repositoryOf } from './names.ts';
import { pullImage } from './pull.ts';

export interface ImageImport extends Omit<ImageWork, 'redact'> {
  readonly release: Digest;
  /** Returns `null` if the build did not bring this image. */
  readonly open: (sealedId: Digest) => Promise<Outcome<ImageBytes | null>>;
}

/** Loads or pulls each image that Docker lacks. It is safe to repeat. */
export async function importImages(work: ImageImport): Promise<Outcome<unknown>> {
  const { context, target, release } = work;
  // No build step has made these, and by them the host tells a project and finds its tags.
  await makeDirectory(projectDirectory(context, target));
  await makeDirectory(imagePlaces(context).releasesOf(target));
  for (const [service, entry] of Object.entries((await readSealedImages(context, release)) ?? {})) {
    const id = localId(context, entry.id);
    const had = await inspectImage(context.engine, id);
    if (!had.ok) return had;
    // `ensureImages` brings back an image that has arrived before.
    if (had.value !== null || new ImageStore(imagePlaces(context).store).has(id)) continue;
    const image = await obtain(work, service, entry);
    if (!image.ok) return image;
    const { Id } = image.value;
    // Docker's other image store gives the same bytes another id. The builder has signed the bytes or their digest.
    if (Id !== id) await noteLocalId(context, entry.id, Id);
    const held = await tagImage(context.engine, Id, heldName(repositoryOf(context, target), Id));
    if (!held.ok) return held;
  }
  return ok(null);
}

async function obtain(work: ImageImport, service: string, entry: ImageEntry): Promise<Outcome<EngineImage>> {
  const { id, pulledAs, platform, isPublic } = entry;
  const archive = await work.open(id);
  if (!archive.ok) return archive;
  if (archive.value !== null) {
    work.line(`Loading the image of ${service}`);
    return loadCopy(work, `the image of ${service}`, untagged(archive.value), 'other fleet');
  }
  if (pulledAs !== null) return pullImage({ ...work, isPublic, redact: (text) => text }, { name: pulledAs, platform });
  const reason = `The image of ${service} did not come with the build, and Docker does not have it.`;
  return refused(refusal('image-unavailable', reason, { remedy: 'Promote the build, or pull its package, again.' }));
}
