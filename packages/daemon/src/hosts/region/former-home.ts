import { traitsOf } from '@idunn/config';
import type { Claim } from '@idunn/region';
import type { RegionPackages } from '@idunn/replication/packages';
import type { RegionDeps } from './membership.ts';

/**
 * Deletes the copies that snapshots and rehearsals have left of services that now run elsewhere. Each is as large as
 * the data. Call the result whenever the claims may have changed. A new daemon repeats the work, so it needs no record.
 */
export function leftCopiesSweep(
  { context, drivers }: RegionDeps,
  packages: Pick<RegionPackages, 'storesOf'>,
  member: string,
): (claims: readonly Claim[]) => void {
  /** By service: the stamp under which its copies were last deleted. */
  const swept = new Map<string, number>();
  async function sweep(service: string): Promise<void> {
    const state = (await packages.storesOf(service))?.state;
    if (state && traitsOf(state).hasPlainCopy) await drivers.hosts.local.region.containers.dropCopies(service, state);
  }
  return (claims) => {
    for (const { service, stamp, home, settled } of claims) {
      // Until the new home has settled, the service may come back.
      if (home === null || home.member === member || !settled || swept.get(service) === stamp) continue;
      swept.set(service, stamp);
      sweep(service).catch((err: unknown) => {
        context.log.warn({ part: 'region', service, err }, 'the copies of a service that has left were not deleted');
      });
    }
  };
}
