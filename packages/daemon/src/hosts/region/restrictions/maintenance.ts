import { canonicalJson, type Refusal, refusal, seen } from '@idunn/kernel';
import { FORMAT_3, type OwnEntry, type SharedRestrictions } from '@idunn/region';
import { inMaintenance } from '@idunn/schemas';
import type { RouteSettingsKeeper } from '../../../apps/routes/settings.ts';

export const maintenanceName = (service: string): string => `maintenance/${service}`;

/**
 * Refuses maintenance while the region allows older members, which would ignore it after a failover. `floor` is absent
 * until the bucket has answered.
 */
export function whyNoMaintenance(service: string, floor: number | undefined): Refusal | null {
  if (floor === undefined || floor >= FORMAT_3) return null;
  const reason = `The region still allows an older Idunn, which would not keep ${service} in maintenance.`;
  return refusal('versions-differ', reason, { remedy: 'Run idunn region upgrade, and repeat the command.' });
}

/** An entry for each service that is in maintenance here, or ever was in the region. Its text is `null` if off. */
export function maintenanceEntries(
  keeper: Pick<RouteSettingsKeeper, 'maintenanceOf' | 'adoptMaintenance'>,
  services: readonly string[],
  shared: SharedRestrictions,
): readonly OwnEntry[] {
  return services.flatMap((service) => {
    const [name, own] = [maintenanceName(service), keeper.maintenanceOf(service)];
    if (own === undefined && !(name in shared)) return [];
    return {
      name,
      found: seen({ text: canonicalJson(own ?? null), strictness: Number(own !== undefined) }),
      replace: async (text) =>
        keeper.adoptMaintenance(service, own, inMaintenance.nullable().parse(JSON.parse(text)) ?? undefined),
    };
  });
}
