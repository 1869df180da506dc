import { type Digest, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { imageName } from '@idunn/kernel/dockerfile';
import type { ComposeContext } from '../context.ts';
import type { ImageWork } from './call.ts';
import { type EngineImage, inspectImage, tagImage } from './engine.ts';
import { readImageList, registryDigest } from './list.ts';
import { pullImage, type WantedImage } from './pull.ts';
import { whilePulling } from './running-pulls.ts';

/**
 * Finds a release's tags that now name another image, and maps each to that image's `REPOSITORY@DIGEST`. A tag that
 * cannot be pulled does not hold up the others. It fails the call only if there is nothing to update.
 */
export async function newerImages(
  context: ComposeContext,
  target: string,
  release: Digest,
  signal: AbortSignal,
): Promise<Outcome<Readonly<Record<string, string>>>> {
  const images = await readImageList(context, release);
  if (images === null) {
    return refused(refusal('release-missing', `The release ${release} of ${target} has no list of its images.`));
  }
  return context.inBackground('images', signal, async (stop) => {
    const work: ImageWork = { context, target, signal: stop, line: () => {}, redact: (text) => text };
    const byName = new Map(Object.values(images).map((image) => [image.name, image]));
    const newer = new Map<string, string>();
    const failures: Refusal[] = [];
    for (const { id, name, pulledAs, platform, isPublic } of byName.values()) {
      if (name === null || pulledAs === null || name.includes('@')) continue;
      const pull = () => pullWithoutMovingTag({ ...work, isPublic }, { name, platform }, id);
      const newest = await whilePulling(context, name, pull);
      if (!newest.ok && newest.refusal.code !== 'image-unavailable') return newest;
      if (!newest.ok) failures.push(newest.refusal);
      const digest = !newest.ok || newest.value.Id === id ? null : registryDigest(name, newest.value);
      // An image that has come from another member of a region may get another id than a pull gives it.
      if (digest !== null && digest !== pulledAs) newer.set(name, digest);
    }
    const [first] = failures;
    if (first !== undefined && newer.size === 0) return refused(first);
    for (const { reason } of failures) context.warn(reason, target);
    return ok(Object.fromEntries(newer));
  });
}

/**
 * Pulls an image, and then moves Docker's tag back. Otherwise the next deployment of any project would take an image
 * that may just have failed its rehearsal.
 */
async function pullWithoutMovingTag(
  work: ImageWork,
  wanted: WantedImage,
  liveId: Digest,
): Promise<Outcome<EngineImage>> {
  const { engine } = work.context;
  const before = await inspectImage(engine, wanted.name);
  const pulled = before.ok ? await pullImage(work, wanted) : before;
  if (!pulled.ok) return pulled;
  const earlierId = (before.ok && before.value?.Id) || liveId;
  const reference = imageName(wanted.name)?.reference;
  const tag = pulled.value.RepoTags.find((name) => imageName(name)?.reference === reference);
  if (tag === undefined || pulled.value.Id === earlierId) return pulled;
  const moved = await tagImage(engine, earlierId, tag);
  return moved.ok ? pulled : moved;
}
