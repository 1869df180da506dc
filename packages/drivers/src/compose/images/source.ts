import { projectOf } from '@idunn/config';
import { type Digest, isDigest } from '@idunn/kernel';
import type { ProjectStep } from '@idunn/release';
import type { ImageEntry } from './list.ts';
import type { WantedImage } from './pull.ts';

/** The values of `pull_policy` that take whatever Docker has. */
const PASSIVE: ReadonlySet<string> = new Set(['missing', 'if_not_present', 'never']);

export const takesDockersTag = ({ policy = 'missing' }: WantedImage): boolean => PASSIVE.has(policy);

function pinOf(launch: ProjectStep['launch'], name: string): string | undefined {
  const { pinnedImages = {} } = projectOf(launch) ?? {};
  return Object.hasOwn(pinnedImages, name) ? pinnedImages[name] : undefined;
}

/** The id that a moved tag or a restore has pinned, unless the policy asks for a pull. */
export function pinnedId(launch: ProjectStep['launch'], { name, policy = 'missing' }: WantedImage): Digest | null {
  const pin = pinOf(launch, name);
  return pin !== undefined && isDigest(pin) && PASSIVE.has(policy) ? pin : null;
}

/** Chooses the reference and pull policy to use for a service's image. `live` is the service's live image. */
export function imageSource(
  { launch, served }: Pick<ProjectStep, 'launch' | 'served'>,
  wanted: WantedImage,
  live: Pick<ImageEntry, 'id' | 'name' | 'pulledAs'> | undefined,
): WantedImage {
  const { name, policy = 'missing' } = wanted;
  const pin = pinOf(launch, name);
  // A request may name any id, so only the live image is taken here. `findImage` looks among the target's other images.
  if (pin !== undefined && isDigest(pin))
    return pinnedId(launch, wanted) === live?.id ? { ...wanted, name: pin } : wanted;
  // With unchanged code, keep the live image. Docker's tag may point to an image that failed or was rolled back.
  const keepsLive = served?.isSameCode === true && live?.name === name && PASSIVE.has(policy);
  const unpinned = keepsLive ? { ...wanted, name: live.pulledAs ?? live.id } : wanted;
  if (policy === 'never') return unpinned;
  const isFresh = projectOf(launch)?.freshPins?.includes(name) === true;
  if (pin !== undefined) return policy === 'always' && !isFresh ? wanted : { ...wanted, name: pin, policy: 'missing' };
  // `--no-cache` has dropped the pin. Force a pull, because Docker's tag may be older than the live image.
  return served?.pinnedTags.includes(name) ? { ...wanted, policy: 'always' } : unpinned;
}

export const isLiveSource = ({ name }: WantedImage, { id, pulledAs }: ImageEntry): boolean =>
  name === id || name === pulledAs;
