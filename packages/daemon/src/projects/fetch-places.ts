import type { Fleet } from '@idunn/config';
import { fetchedIn } from '@idunn/host';

/**
 * For each project, where its off-site backup is downloaded. That is on the disk of its data, so that a rename
 * restores it.
 */
export function fetchPlacesOf({ bindings }: Fleet): ReadonlyMap<string, string> {
  const places = new Map<string, string>();
  for (const [target, { binding }] of bindings) {
    const root = binding.compose !== undefined ? binding.state?.root : undefined;
    if (root !== undefined) places.set(target, fetchedIn({ root }));
  }
  return places;
}
