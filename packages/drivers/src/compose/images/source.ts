import { projectOf } from '@idunn/config';
import { isDigest } from '@idunn/kernel';
import type { ProjectStep } from '@idunn/release';
import type { ImageEntry } from './list.ts';
import type { WantedImage } from './pull.ts';

/** The values of `pull_policy` that take whatever Docker has. */
const PASSIVE: ReadonlySet<string> = new Set(['missing', 'if_not_present']);

/** Chooses the reference and pull policy to use for a service's image. `live` is the service's live image. */
export function imageSource(
  { launch, served }: Pick<ProjectStep, 'launch' | 'served'>,
  wanted: WantedImage,
  live: Pick<ImageEntry, 'id' | 'name' | 'pulledAs'> | undefined,
): WantedImage {
  const { name, policy = 'missing' } = wanted;
  if (policy === 'never') return wanted;
  const { pinnedImages = {}, freshPins = [] } = projectOf(launch) ?? {};
  const pin = Object.hasOwn(pinnedImages, name) ? pinnedImages[name] : undefined;
  // An id only marks that somebody moved Docker's tag. It chooses no image, because a request may name any id.
  if (pin !== undefined && isDigest(pin))
    return pin === live?.id && PASSIVE.has(policy) ? { ...wanted, name: pin } : wanted;
  if (pin !== undefined)
    return policy === 'always' && !freshPins.includes(name) ? wanted : { ...wanted, name: pin, policy: 'missing' };
  // `--no-cache` has dropped the pin. Force a pull, because Docker's tag may be older than the live image.
  if (served?.pinnedTags.includes(name)) return { ...wanted, policy: 'always' };
  // With unchanged code, keep the live image. Docker's tag may point to an image that failed or was rolled back.
  const keepsLive = served?.isSameCode === true && live?.name === name && PASSIVE.has(policy);
  return keepsLive ? { ...wanted, name: live.pulledAs ?? live.id } : wanted;
}

export const isLiveSource = ({ name }: WantedImage, { id, pulledAs }: ImageEntry): boolean =>
  name === id || name === pulledAs;
