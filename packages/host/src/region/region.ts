import type { AnyPlan } from '@idunn/config';
import type { AcmeDriver } from '@idunn/drivers';
import type { Digest, Outcome, Refusal } from '@idunn/kernel';
import type { ReleaseMover } from '@idunn/release';
import type { AssembleBackup } from '../backups/port.ts';
import type { RegionContainers } from '../projects/region.ts';
import type { TrafficDrivers } from '../routes/open-routes.ts';
import type { HostServerSnapshots } from './server-snapshots.ts';
import { releaseStrayRouter } from './stray-router.ts';
import { createTraffic, type RegionTraffic, type TrafficOptions } from './traffic.ts';

/** What a member of a region needs of its own machine. An agent serves none of it. */
export interface HostRegion {
  openTraffic(options: Omit<TrafficOptions, 'router' | 'front'>): RegionTraffic;
  releaseStrayRouter(runsHere: (service: string) => Promise<boolean>): Promise<Refusal | null>;
  /** Reads and stores certificates with their keys, which travel with a service. */
  readonly certificates: Pick<AcmeDriver, 'text' | 'take'>;
  readonly mover: () => Promise<ReleaseMover>;
  readonly fetchImage: (plan: AnyPlan, release: Digest) => Promise<Outcome<unknown>>;
  readonly containers: RegionContainers;
  readonly serverSnapshots: HostServerSnapshots;
  readonly assembleBackup: AssembleBackup;
}

export const createRegionHost = (
  { router, routes, acme }: TrafficDrivers,
  files: Pick<HostRegion, 'mover' | 'fetchImage' | 'containers' | 'serverSnapshots' | 'assembleBackup'>,
): HostRegion => ({
  ...files,
  openTraffic: (options) => createTraffic({ ...options, router: router.driver, front: routes.region }),
  releaseStrayRouter: (runsHere) => releaseStrayRouter(router.driver.region, runsHere),
  certificates: acme,
});
