import type { Bar, HostQuestions, ListenAddress } from '@idunn/config';
import { barTo, type Carrier, carrierFor, type RouteDispatch } from '@idunn/drivers';
import type { HostRouter } from './router.ts';

/** What keeps a route from an address. Its own driver does not, nor the one that gives the route up at the stage. */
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
  // A router that does not answer may be the listener itself.
  return running?.ok === false ? null : barTo(address, running?.value.pid ?? null, [...carriers]);
}
