// Decides which of a project's websites see their clients' addresses, and prepares the machine for that (D5).
import type { RouteState } from '@idunn/authority';
import { FIRST_WEBSITE, isLoopback } from '@idunn/config';

type Place = Pick<RouteState, 'listen' | 'names'>;

/** The part that a route's contract and its state have in common. */
interface RoutePlaces extends Place, Pick<RouteState, 'protocol'> {
  readonly websites?: readonly (Place & { readonly name: string })[];
}

/**
 * The websites on a public port without a domain. Docker would publish such a port itself, so the app expects its
 * clients' own addresses. With a domain, it expects a reverse proxy. Pure.
 */
export function directWebsites(route: RoutePlaces): readonly string[] {
  if (route.protocol !== 'http') return [];
  return [{ ...route, name: FIRST_WEBSITE }, ...(route.websites ?? [])].flatMap(({ name, listen, names }) =>
    names.length === 0 && !isLoopback(listen.host) ? [name] : [],
  );
}

/** Returns whether the router can connect from stand-ins. Safe to repeat. */
export async function setUpStandIns(warn: (text: string) => void): Promise<boolean> {
  const { claimStandIns, translateStandIns } = await import('@idunn/drivers/firewall');
  const claimed = await claimStandIns();
  const done = claimed.ok ? await translateStandIns() : claimed;
  if (!done.ok) warn(`Containers do not see the addresses of their clients. ${done.refusal.reason}`);
  return claimed.ok;
}
