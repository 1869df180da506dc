import { type Refusal, refusal } from '@idunn/kernel';
import type { RouteContract } from '@idunn/release';

/** Why a route has no maintenance, or no access log; `null`: it has. */
export function whyUnsupported(
  target: string,
  route: RouteContract | null,
  feature: 'maintenance' | 'access log',
): Refusal | null {
  const not = (why: string, remedy: string): Refusal =>
    refusal('route-feature-unsupported', `${target} has no ${feature}: ${why}.`, { remedy });
  const otherwise =
    feature === 'maintenance' ? `idunn down ${target} stops it.` : `idunn logs ${target} shows its own log.`;
  if (route === null) return not('it has no route', otherwise);
  if (route.protocol === 'tcp') return not('its route carries TCP, which has no requests', otherwise);
  // In a region the router stands behind HAProxy. Maintenance is kept on one machine, so a move would end it.
  if (route.inRegion === true) return feature === 'maintenance' ? not('it is a service of a region', otherwise) : null;
  if (route.proxy === undefined) return null;
  return not(`${route.proxy.driver} carries its route`, `Use the means of ${route.proxy.driver}. ${otherwise}`);
}
