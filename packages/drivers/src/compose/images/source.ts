import { projectOf } from '@idunn/config';
import type { ProjectStep } from '@idunn/release';
import type { ImageEntry } from './list.ts';
import type { WantedImage } from './pull.ts';

/** The values of `pull_policy` that take whatever the engine has. */
const PASSIVE: ReadonlySet<string> = new Set(['missing', 'if_not_present']);

/** What to ask the engine for, in the place of the image that a service names. `live` is that service's last image. */
export function imageSource(
  { launch, served }: Pick<ProjectStep, 'launch' | 'served'>,
  wanted: WantedImage,
  live: Pick<ImageEntry, 'name' | 'pulledAs'> | undefined,
): WantedImage {
  const { name, policy = 'missing' } = wanted;
  if (policy === 'never') return wanted;
  const { pinnedImages = {}, freshPins = [] } = projectOf(launch) ?? {};
  const pin = Object.hasOwn(pinnedImages, name) ? pinnedImages[name] : undefined;
  if (pin !== undefined)
    return policy === 'always' && !freshPins.includes(name) ? wanted : { ...wanted, name: pin, policy: 'missing' };
  // `--no-cache` has dropped the pin. The engine's tag may be older than the live image, so only a pull will do.
  if (served?.pinnedTags.includes(name)) return { ...wanted, policy: 'always' };
  // The engine's tag may name an image that has failed or was rolled back.
  const keepsLive = served?.isSameCode === true && live?.name === name && PASSIVE.has(policy);
  return keepsLive && live?.pulledAs ? { ...wanted, name: live.pulledAs } : wanted;
}
