// Finds the release that was live before the current one. A machine's own records reach back only to the service's
// arrival, so earlier versions come from the bundle.

import { type AnyPlan, differsOnlyInDomains, pinnedRef } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import { type LiveVersion, readCarried } from './carried.ts';
import type { PackagesOptions } from './context.ts';
import { readInventory } from './inventory.ts';

interface LocalVersion {
  readonly plan: AnyPlan;
  readonly package: Digest | null;
}

/** Entering the region makes no new version, and neither does a change of the domains. */
const isSameVersion = (later: AnyPlan, earlier: AnyPlan): boolean =>
  differsOnlyInDomains(later, earlier) ||
  (later.region !== undefined && earlier.region === undefined && pinnedRef(later) === pinnedRef(earlier));

/**
 * Returns the two latest versions, newest first. This machine's versions come before those of the last bundle, because
 * the bundle may lack the newest.
 */
export function joinVersions(local: readonly LocalVersion[], carried: readonly LiveVersion[]): readonly LiveVersion[] {
  if (local[0] !== undefined && local[0].plan.region === undefined) return [];
  const distinctLocal = local
    .filter(({ plan }, index) => {
      const later = local[index - 1];
      return later === undefined || !isSameVersion(later.plan, plan);
    })
    .map((version) => ({ package: version.package, ref: pinnedRef(version.plan) }));
  const earlier = carried.filter(
    (version) => version.package === null || local.every((localVersion) => localVersion.package !== version.package),
  );
  return [...distinctLocal, ...earlier].slice(0, 2);
}

/** The live version and the one before, as far as they are known. */
export async function liveVersions(
  { context, records }: PackagesOptions,
  service: string,
): Promise<readonly LiveVersion[]> {
  const { state } = context.directories;
  const { held } = await readInventory(state, service);
  const local = (await records.admittedSinceMove(service)).map(({ plan, release }) => ({
    plan,
    package: held.find(({ releases }) => releases.includes(release))?.package ?? null,
  }));
  return joinVersions(local, (await readCarried(state, service))?.bundle.versions ?? []);
}
