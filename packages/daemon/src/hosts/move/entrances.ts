// Decides whether a route's requests can follow it to another machine, and where the old router may enter the new one.
import { isIP } from 'node:net';
import { type RouteContract, websitesOf } from '@idunn/config';
import type { RouterEntrance } from '@idunn/drivers';

const ENTRANCES_LIMIT = 64;

const isLoopback = (host: string): boolean => host.startsWith('127.') || host === '::1' || host === 'localhost';
const isWildcard = (host: string): boolean => host === '0.0.0.0' || host === '::';

/** The listeners that another machine can reach. Those without TLS come first, because the routers encrypt anyway. */
function listenersOf(route: RouteContract): RouterEntrance[] {
  const all = websitesOf(route).flatMap(({ listen, redirect, tls, names }): RouterEntrance[] => {
    const tlsName = names.find((name) => !name.includes('*') && isIP(name) === 0) ?? '';
    return [redirect ?? [], { ...listen, ...(tls !== null && { tlsName }) }].flat();
  });
  const open = all.filter(({ host }) => !isLoopback(host));
  return [...open.filter((one) => !('tlsName' in one)), ...open.filter((one) => 'tlsName' in one)];
}

/** Why the router cannot forward this route, or `null` if it can. */
export function whyNotForwarded(route: RouteContract): string | null {
  if (route.proxy !== undefined) return `${route.proxy.driver} carries its requests`;
  if (route.firewall === true) return 'its firewall rule closes the port when it stops';
  if (route.protocol !== 'http') return 'it has no website';
  return listenersOf(route).length === 0 ? 'it listens only on the machine itself' : null;
}

/** `given` is the operator's address of the new machine. It may lead there through NAT, so it fits every listener. */
export function entrancesOf(route: RouteContract, addresses: readonly string[], given?: string): RouterEntrance[] {
  const hostsFor = (host: string): readonly string[] => {
    if (given !== undefined) return [given];
    return isWildcard(host) ? addresses.filter((address) => host === '::' || isIP(address) !== 6) : [host];
  };
  const all = listenersOf(route).flatMap((listener) => hostsFor(listener.host).map((host) => ({ ...listener, host })));
  return [...new Map(all.map((one) => [`${one.host} ${one.port}`, one])).values()].slice(0, ENTRANCES_LIMIT);
}
