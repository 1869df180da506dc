import { barTo, carrierFor, type RouteDispatch, type RouterDriver } from '@idunn/drivers';
import { type Bar, type Fleet, type ListenAddress, routeName } from '@idunn/release';

/** What keeps a target's route from an address. Its own driver does not, nor one that lets go of it at the stage. */
export async function barFor(
  { router, routes }: { readonly router: RouterDriver; readonly routes: RouteDispatch },
  { bindings }: Fleet,
  target: string,
  address: ListenAddress,
): Promise<Bar | null> {
  const bound = bindings.get(target);
  // A service of the region has no binding on a machine that is not its home.
  const driver = bound?.binding.route?.driver ?? (routes.region.has(target) ? 'haproxy' : 'router');
  const name = bound === undefined ? null : routeName(bound);
  const carriers = new Set([driver === 'router' ? driver : carrierFor({ proxy: { driver } })]);
  if (name !== null && !carriers.has(routes.carrierOf(name)) && (await routes.read(name)).kind !== 'absent') {
    carriers.add(routes.carrierOf(name));
  }
  const running = carriers.delete('router') ? await router.look() : null;
  // While the router does not answer, nobody can say whether it is the one that listens there.
  return running?.ok === false ? null : barTo(address, running?.value.pid ?? null, [...carriers]);
}
