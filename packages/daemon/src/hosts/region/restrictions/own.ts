import { type ReleaseRecord, type ReleasesApi, releaseSchema } from '@idunn/authority';
import { absent, canonicalJson, isDigest, seen } from '@idunn/kernel';
import type { Claim, OwnEntry, OwnRestrictions, RestrictionState, SharedRestrictions } from '@idunn/region';
import type { DaemonContext } from '../../../core/context.ts';
import type { RegionDeps } from '../membership.ts';
import { freezeEntries, freezesOf } from './freezes.ts';
import { maintenanceEntries, maintenanceName, whyNoMaintenance } from './maintenance.ts';
import { SharedPolicies } from './policies.ts';

const BUILD = 'build/';

/**
 * Whether this machine shares a service's restrictions with the region. It does not if the service was removed, or if a
 * local service outside the region has the same name.
 */
export function isShared(
  { fleet }: DaemonContext,
  { service, wanted }: Pick<Claim, 'service'> & Partial<Claim>,
): boolean {
  const bound = fleet.last.fleet.bindings.get(service);
  return wanted !== 'removed' && (bound === undefined || bound.binding.region !== undefined);
}

/** Gives the region access to this machine's restrictions: the same records and files that its engine always obeys. */
export function ownRestrictions(
  { context, engine, drivers }: Pick<RegionDeps, 'context' | 'engine' | 'drivers'>,
  self: string,
  claims: () => readonly Claim[],
  floor: () => number | undefined,
): OwnRestrictions {
  const policies = new SharedPolicies(context, self);
  return {
    async read(shared) {
      const live = claims().filter((claim) => isShared(context, claim));
      const services = live.map(({ service }) => service);
      // The removal of a service ends its maintenance, and the other members must hear of that.
      const includingRemoved = claims().flatMap(({ service }) => (isShared(context, { service }) ? service : []));
      return [
        ...maintenanceEntries(drivers.routeSettings, includingRemoved, shared),
        ...(await policies.entries(live, shared)),
        ...(await freezeEntries(context, services, shared)),
        ...(await buildEntries(engine.releases, shared)),
      ];
    },
    async whyNot(step, service, read) {
      // A freeze stops deployments only (I8).
      const needed = step === 'deploy' ? freezesOf(service) : step === 'take' ? [maintenanceName(service)] : [];
      // A build that is being replaced here gets its record only after that deployment, so it must not block it.
      const replaced = step === 'take' ? [] : await namesBeingReplaced(engine.releases);
      for (const [name, why] of read.behind) {
        if (name.startsWith(BUILD) ? !replaced.includes(name) : needed.includes(name)) return why;
      }
      if (step === 'deploy') {
        const unsupported = drivers.routeSettings.maintenanceOf(service) && whyNoMaintenance(service, floor());
        return unsupported ?? policies.whyNotDeploy(service, read);
      }
      const claim = claims().find((candidate) => candidate.service === service);
      return step === 'take' && claim !== undefined ? policies.whyNotTake(claim, read) : null;
    },
  };
}

const namesBeingReplaced = async (releases: ReleasesApi): Promise<readonly string[]> =>
  (await releases.records([]))
    .filter(({ replacing }) => replacing !== undefined && replacing.failure === undefined)
    .map(({ build }) => BUILD + build);

async function buildEntries(releases: ReleasesApi, shared: SharedRestrictions): Promise<readonly OwnEntry[]> {
  const sharedBuilds = Object.keys(shared)
    .flatMap((name) => (name.startsWith(BUILD) ? name.slice(BUILD.length) : []))
    .filter(isDigest);
  const records = new Map((await releases.records(sharedBuilds)).map((record) => [record.build, record]));
  return [...new Set([...sharedBuilds, ...records.keys()])].map((build) => {
    const record = records.get(build) ?? null;
    return {
      name: BUILD + build,
      found: record === null ? absent : seen(restrictionOf(record)),
      replace: async (text) => releases.adopt(releaseSchema.parse(JSON.parse(text)), (current) => current === record),
    };
  });
}

/**
 * Converts a build's record to a shared restriction. `replacing` is left out, because it concerns only one machine. The
 * operator's decision counts as stricter than a tenant's.
 */
function restrictionOf({ replacing: _replacing, ...record }: ReleaseRecord): RestrictionState {
  const byOperator = Number(record.tenant === 'local');
  const strictness = { admitted: 0, retired: 1 + byOperator, revoked: 3 + byOperator }[record.state];
  return { text: canonicalJson(record), strictness };
}
