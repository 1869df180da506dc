// Makes sure that Docker has a release's images, and pulls or loads any that it has lost.
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { ImageStore } from '../../runtime/containers/store/store.ts';
import type { EnsureImages } from '../ports.ts';
import type { ImageWork } from './call.ts';
import { inspectImage, listImages, loadImage, tagImage } from './engine.ts';
import { type ImageEntry, readImageList } from './list.ts';
import { heldName, imagePlaces, repositoryOf } from './names.ts';
import { pullImage } from './pull.ts';

export const ensureImages: EnsureImages = async (context, { target, release }, signal) => {
  const repository = repositoryOf(context, target);
  const [images, held] = await Promise.all([readImageList(context, release), listImages(context.engine, repository)]);
  if (images === null) {
    return refused(refusal('release-missing', `The release ${release} of ${target} has no list of its images.`));
  }
  if (!held.ok) return held;
  const names = new Set(held.value.flatMap(({ RepoTags }) => RepoTags));
  const work: ImageWork = { context, target, signal, line: () => {}, redact: (text) => text };
  for (const [service, image] of Object.entries(images)) {
    const name = heldName(repository, image.id);
    if (names.has(name)) continue;
    const back = await bringBack(work, service, image);
    const tagged = back.ok ? await tagImage(context.engine, image.id, name) : back;
    if (!tagged.ok) return tagged;
    names.add(name);
  }
  return ok(images);
};

/** Gets back an image that Docker has lost. Wherever it comes from, it must have the sealed id (I2). */
export async function bringBack(work: ImageWork, service: string, image: ImageEntry): Promise<Outcome<unknown>> {
  const { context, target } = work;
  const had = await inspectImage(context.engine, image.id);
  if (!had.ok || had.value !== null) return had;
  const isKept = new ImageStore(imagePlaces(context).store).has(image.id);
  const why = await (isKept || image.pulledAs === null ? load(work, image) : pull(work, image, image.pulledAs));
  const now = await inspectImage(context.engine, image.id);
  if (!now.ok || now.value !== null) return now;
  const remedy = `Run idunn up ${target} --no-cache, which builds and pulls the images again.`;
  return refused(refusal('image-unavailable', `The engine has lost the image of ${service}. ${why}`, { remedy }));
}

/** Pulls a lost image. Returns the explanation to show if Docker still lacks it afterwards. */
async function pull(work: ImageWork, { platform, isPublic }: ImageEntry, name: string): Promise<string> {
  const pulled = await pullImage({ ...work, isPublic }, { name, platform });
  return pulled.ok
    ? `${name} now has another id, as after a change of the engine’s image store.`
    : pulled.refusal.reason;
}

async function load({ context, signal }: ImageWork, { id }: ImageEntry): Promise<string> {
  const archive = await new ImageStore(imagePlaces(context).store).archive(id).catch(messageOf);
  if (archive === null) return 'Idunn had not kept its layers yet.';
  if (typeof archive === 'string') return `Its kept layers cannot be read: ${archive}.`;
  const loaded = await loadImage(context.engine, archive, signal);
  return `Its kept layers did not give that image: ${loaded.ok ? loaded.value.trim() : loaded.refusal.reason}`;
}
