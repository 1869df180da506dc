// Collects the data's version for each package that a claim may name when the next home takes it. The bundle and the
// claim are two objects, so either may be the newer one when a home dies.

import type { CarriedDataVersion, PackageDataVersion } from './carried.ts';
import { claimOf, type PackagesOptions } from './context.ts';
import { type HeldPackage, readInventory } from './inventory.ts';

/** The package that is about to go live, the live one, and the one before, which the claim may still name. */
const VERSIONS_KEPT = 3;

/** Puts this machine's entries in place of the sent ones. Others keep their order, so a repeat changes nothing. */
export function joinDataVersions(
  own: readonly PackageDataVersion[],
  sent: readonly PackageDataVersion[],
): readonly PackageDataVersion[] {
  const all = [...own, ...sent];
  return all.filter((one) => all.find((first) => first.package === one.package) === one).slice(0, VERSIONS_KEPT);
}

/**
 * Whether `current` differs from `sent` at most by the migrations of later commits. Such a version may be sent before
 * its data. If the data never follows, the next home skips only a release command that has run already.
 */
function addsOnlyLaterMigrations(current: CarriedDataVersion, sent: CarriedDataVersion | undefined): boolean {
  const newest = sent?.migratedBy[0];
  if (sent === undefined || newest === undefined || sent.lacks !== undefined) return false;
  return current.revision === sent.revision && current.migratedBy.includes(newest);
}

/** `next` is a package that is about to be deployed. */
export async function gatherDataVersions(
  options: PackagesOptions,
  service: string,
  sent: readonly PackageDataVersion[],
  next: HeldPackage | null,
): Promise<readonly PackageDataVersion[]> {
  const { records, context } = options;
  const claim = claimOf(options, service);
  const own: PackageDataVersion[] = [];

  const onceLive = next && (await records.dataVersionOnceLive(next.plan));
  if (next && onceLive) own.push({ package: next.package, version: onceLive });

  // The claim names a new package only some time after its admission.
  const [admitted] = await records.admittedSinceMove(service);
  const { held } = await readInventory(context.directories.state, service);
  const live = admitted ? held.find(({ releases }) => releases.includes(admitted.release))?.package : claim?.release;
  const current = live === undefined ? null : await records.dataVersion(service, claim?.stamp ?? 1);
  if (live !== undefined && current !== null) {
    // While the claim is pinned, its package comes with the copy from before the migration (R10).
    const isPinned = claim?.pinned !== undefined && live === claim.release;
    const before = sent.find((one) => one.package === live)?.version;
    if (!isPinned || addsOnlyLaterMigrations(current, before)) own.push({ package: live, version: current });
  }

  return joinDataVersions(own, sent);
}
