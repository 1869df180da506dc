import type { RegionAnswer, TargetHealth, TargetStatus } from '@idunn/client';
import { serviceStanding } from '../machines/status-text.ts';

/** A service with everything that belongs to it. */
export interface ListedApp {
  readonly status: TargetStatus;
  /** The service's own health, or `degraded` if only a part is in trouble. A preview never changes it. */
  readonly health: TargetHealth;
  readonly parts: readonly TargetStatus[];
  readonly previews: readonly TargetStatus[];
  /** Set if another member of the region runs the service. `word` is the service's state there. */
  readonly elsewhere?: { readonly home: string; readonly word: string };
}

const FAILING: readonly TargetHealth[] = ['unhealthy', 'degraded', 'unknown', 'down'];

export const isFailing = ({ health }: TargetStatus): boolean => FAILING.includes(health);

/** Groups parts and previews under their apps. If the user cannot see the app, its part or preview is listed alone. */
export function appsOf(services: readonly TargetStatus[], region?: RegionAnswer): ListedApp[] {
  const names = new Set(services.map(({ target }) => target));
  const byOwner = Map.groupBy(services, ({ partOf, previewOf }) =>
    [partOf, previewOf].find((owner) => owner !== undefined && names.has(owner)),
  );
  const claims = new Map(region?.services.map((service) => [service.service, service]));
  const appOf = (status: TargetStatus): ListedApp => {
    const children = byOwner.get(status.target) ?? [];
    const parts = children.filter(({ partOf }) => partOf === status.target);
    const previews = children
      .filter(({ partOf }) => !partOf)
      .map((service) => ({ ...service, health: appOf(service).health }));
    const claim = status.away && claims.get(status.target);
    if (region && claim?.home && claim.home !== region.machine) {
      const { health, word } = serviceStanding(claim, region);
      return { status, health, parts, previews, elsewhere: { home: claim.home, word } };
    }
    const isDegraded = ['healthy', 'asleep'].includes(status.health) && parts.some(isFailing);
    return { status, health: isDegraded ? 'degraded' : status.health, parts, previews };
  };
  // The key `undefined` groups the services that have no visible owner.
  return (byOwner.get(undefined) ?? []).map(appOf);
}

/**
 * The short name of a part or preview: `shop-redis` becomes `redis` in `shop`. A preview's digest suffix is removed
 * too.
 */
export function nameInside(app: string, { target, previewOf, partOf }: TargetStatus): string {
  const name = target.startsWith(`${app}-`) ? target.slice(app.length + 1) : target;
  return previewOf && !partOf ? name.replace(/-[0-9a-f]{6}$/, '') : name;
}
