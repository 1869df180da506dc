// Tells a region's copiers where a service's data lies, and gives them its snapshots.
import { type Plan, traitsOf } from '@idunn/config';
import type { HostRegion } from '@idunn/host';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ServiceStores } from '@idunn/replication/copies';
import type { RegionPackages } from '@idunn/replication/packages';
import type { Snapshots } from '@idunn/stores/changes';

const noPackage = (service: string): Outcome<never> =>
  refused(refusal('target-unknown', `No package of ${service} is on this machine.`));

export async function storesOf(packages: RegionPackages, service: string): Promise<Outcome<ServiceStores>> {
  const packaged = await packages.storesOf(service);
  if (packaged === null) return noPackage(service);
  const { state, region, plan } = packaged;
  const { keepsFileOwners, hasPlainCopy } = traitsOf(state);
  return ok({
    ...(process.geteuid?.() === 0 && plan.launch && !keepsFileOwners && { owner: ownerOfCopy(plan) }),
    isExact: hasPlainCopy || region.isServer === true,
    root: state?.root ?? null,
    stores: state?.stores ?? [],
    filesEvery: region.filesEveryMs ?? 'continuous',
  });
}

/**
 * The owner of a copy's files. With two users it is root, because only the start decides which gets the state. The
 * start checks the owner of only a few files, so all must have the same.
 */
function ownerOfCopy({ launch: { identity }, state }: Plan): NonNullable<ServiceStores['owner']> {
  if (identity?.users.length !== 1) return { uid: 0, gid: 0 };
  return { uid: identity.users[0].uid, gid: (state?.group ?? identity.group).gid };
}

export const snapshotsOf = ({ containers, serverSnapshots }: HostRegion, packages: RegionPackages): Snapshots => ({
  async read(request, signal, use) {
    const { state, region } = (await packages.storesOf(request.service)) ?? {};
    if (region?.isServer === true) return serverSnapshots.read(request, signal, use);
    return state ? containers.readSnapshot({ ...request, state }, signal, use) : noPackage(request.service);
  },
});
