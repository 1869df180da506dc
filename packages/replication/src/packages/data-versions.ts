// Collects the data's version for each package that a claim may name when the next home takes it. The bundle and the
// claim are two objects, so either may be the newer one when a home dies.

import type { Copy } from '@idunn/region';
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

/** The version that the data has in one copy of it. */
export function versionOfCopy({ version, afterPin }: PackageDataVersion, copy?: Copy | null): CarriedDataVersion {
  // A copy under a later stamp may descend from the pinned one.
  if (afterPin === undefined || copy?.stamp !== afterPin.stamp) return version;
  return copy.untilMs === afterPin.untilMs ? version : afterPin.version;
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
  if (live === undefined || current === null) return joinDataVersions(own, sent);

  const before = sent.find((one) => one.package === live);
  if (claim?.pinned === undefined || live !== claim.release) own.push({ package: live, version: current });
  else if (claim.pinned !== null && before !== undefined) {
    // While the claim is pinned, its package comes with the copy from before the migration (R10).
    const afterPin = { stamp: claim.stamp, untilMs: claim.pinned.untilMs, version: current };
    own.push({ package: live, version: versionOfCopy(before, claim.pinned), afterPin });
  }
  return joinDataVersions(own, sent);
}
