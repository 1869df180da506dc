import type { Bar, HostQuestions, ListenAddress } from '@idunn/config';
import { barTo, type Carrier, carrierFor, type RouteDispatch } from '@idunn/drivers';
import type { HostRouter } from './router.ts';

/**
 * Finds what prevents a route from listening on an address; `null` if nothing does. The route's own router or proxy is
 * no obstacle. Nor is its previous one, which gives the route up when it is staged.
 */
export async function barFor(
  router: HostRouter,
  routes: RouteDispatch,
  address: ListenAddress,
  route: HostQuestions['route'],
): Promise<Bar | null> {
  const carriers = new Set<Carrier>([carrierFor(route ?? {})]);
  const name = route?.name;
  if (name !== undefined && !carriers.has(routes.carrierOf(name)) && (await routes.read(name)).kind !== 'absent') {
    carriers.add(routes.carrierOf(name));
  }
  const running = carriers.delete('router') && router.isUsed() ? await router.driver.look() : null;
  // A router that does not answer may itself be the listener, so no obstacle is reported.
  return running?.ok === false ? null : barTo(address, running?.value.pid ?? null, [...carriers]);
}
