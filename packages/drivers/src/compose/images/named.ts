// Finds the image for one name of the compose file: the live one, Docker's, a registry's, or a restored backup's.
import { type Digest, isDigest, type Outcome, ok, refused } from '@idunn/kernel';
import type { ProjectStep } from '@idunn/release';
import { outranksTag } from './arrived.ts';
import type { ImageWork } from './call.ts';
import { type EngineImage, inspectImage } from './engine.ts';
import { loadRestoredImage } from './in-backup.ts';
import { type ImageEntry, localId } from './list.ts';
import { heldName, repositoryOf } from './names.ts';
import { obtainImage, type WantedImage } from './pull.ts';
import { originOf } from './registry.ts';
import { bringBack } from './sealed.ts';
import { imageSource, isLiveSource, pinnedId, takesDockersTag } from './source.ts';

export interface NamedImageWork extends ImageWork {
  readonly project: ProjectStep;
  /** Builds without Docker's cache, and looks for newer images. */
  readonly clearsCache: boolean;
}

export interface FoundImage extends Pick<ImageEntry, 'pulledAs'> {
  readonly image: EngineImage;
}

/** `live` is the image that ran in this place in the release that served last. */
export async function findImage(
  work: NamedImageWork,
  wanted: WantedImage,
  live: ImageEntry | undefined,
): Promise<Outcome<FoundImage>> {
  const { context, project, clearsCache, signal } = work;
  const { name } = wanted;
  const chosen = imageSource(project, wanted, live);
  const earlier = live?.name === name && !clearsCache ? live : undefined;
  // Go by the id. containerd's store forgets `NAME@DIGEST` when the tag moves, and the registry may be down.
  const kept = earlier && isLiveSource(chosen, earlier) ? await liveImage(work, earlier) : null;
  if (kept !== null) return ok(kept);

  // No registry knows an image by its id.
  const source = isDigest(chosen.name) ? wanted : chosen;
  const pin = pinnedId(project.launch, wanted);
  const pinned = pin && (await ownImage(work, name, localId(context, pin)));
  const arrived = earlier && pinned === null && source.name === name && (await arrivedImage(work, source, earlier));
  if (arrived) return ok(arrived);
  const image = pinned ?? (await obtainImage(work, source, clearsCache));
  if (image.ok) {
    const origin = wanted.policy === 'never' ? null : await originOf(context, source.name, image.value, signal);
    // A registry that is down today does not make the live image a local one.
    const isLive = earlier?.id === image.value.Id;
    return ok({ image: image.value, pulledAs: origin ?? (isLive ? earlier.pulledAs : null) });
  }
  if (image.refusal.code !== 'image-unavailable' || wanted.policy === 'always') return image;

  const restored = project.stateRoot === undefined ? null : await loadRestoredImage(work, project.stateRoot, name);
  if (restored?.ok === false) return restored;
  const mayKeepLive = earlier !== undefined && (source.name === name || earlier.pulledAs === null);
  const copy = restored ? { image: restored.value, pulledAs: null } : mayKeepLive && (await liveImage(work, earlier));
  if (copy) {
    work.line(
      `${image.refusal.reason} Idunn uses ${restored ? 'the copy in the backup' : 'the live version’s image'}.`,
    );
    return ok(copy);
  }
  if (source.name === name) return image;
  const newest = `If the registry has deleted it, add --no-cache to idunn up, which takes the newest ${name}.`;
  return refused({ ...image.refusal, remedy: `${image.refusal.remedy} ${newest}` });
}

/** I11: finds an id only among the images of the target's releases and of its restored backup. */
async function ownImage(work: NamedImageWork, name: string, id: Digest): Promise<Outcome<EngineImage> | null> {
  const { context, target, project } = work;
  const held = await inspectImage(context.engine, heldName(repositoryOf(context, target), id));
  if (!held.ok) return held;
  if (held.value !== null) return ok(held.value);
  return project.stateRoot === undefined ? null : loadRestoredImage(work, project.stateRoot, name, id);
}

/** The live image, if it has come from another member of a region and takes the place of Docker's tag. */
async function arrivedImage(work: ImageWork, wanted: WantedImage, live: ImageEntry): Promise<FoundImage | null> {
  if (!takesDockersTag(wanted)) return null;
  const tagged = await inspectImage(work.context.engine, wanted.name);
  return tagged.ok && outranksTag(work.context, live.id, tagged.value?.Id) ? liveImage(work, live) : null;
}

async function liveImage(work: ImageWork, live: ImageEntry): Promise<FoundImage | null> {
  const back = await bringBack(work, live.name ?? live.id, live);
  const image = back.ok ? await inspectImage(work.context.engine, live.id) : back;
  return image.ok && image.value !== null ? { image: image.value, pulledAs: live.pulledAs } : null;
}
