import { placesOfDrivers, type RouteContract, refusedCell, type TargetPlace } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';

/** Why a route does not support maintenance mode or an access log. `null` if it does. */
export function whyUnsupported(
  target: string,
  route: RouteContract | null,
  feature: 'maintenance' | 'access log',
  machine: readonly TargetPlace[],
): Refusal | null {
  const not = (why: string, remedy: string): Refusal =>
    refusal('route-feature-unsupported', `${target} has no ${feature}: ${why}.`, { remedy });
  const otherwise =
    feature === 'maintenance' ? `idunn down ${target} stops it.` : `idunn logs ${target} shows its own log.`;
  if (route === null) return not('it has no route', otherwise);
  if (route.protocol === 'tcp') return not('its route carries TCP, which has no requests', otherwise);
  // In a region the router is behind HAProxy, so the proxy's own limits do not apply.
  const places = route.inRegion === true ? (['region'] as const) : placesOfDrivers(route.proxy?.driver);
  const cell = refusedCell(feature === 'maintenance' ? feature : 'access-log', [...places, ...machine]);
  if (cell === null) return null;
  if (cell.place === 'cluster') return not('it is in a cluster', `${cell.wayOut} ${otherwise}`);
  if (machine.includes(cell.place)) return not('it is on another machine', `${cell.wayOut} ${otherwise}`);
  return not(`${route.proxy?.driver} carries its route`, `${cell.wayOut} ${otherwise}`);
}
