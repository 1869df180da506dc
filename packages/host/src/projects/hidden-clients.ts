// Finds the public ports of a project whose containers see the gateway for every client, unlike under Docker (D5).
import type { RouteMember, RouteState } from '@idunn/authority';
import { FIRST_WEBSITE, isLoopback } from '@idunn/config';
import { TRANSPARENT_MEMBER } from '@idunn/config/model/stand-ins';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { HostRouter } from '../routes/router.ts';
import { isPortMember, routesOn } from './port-routes.ts';
import { directWebsites } from './stand-ins.ts';

function hidesClients(member: RouteMember, website: string): boolean {
  const first = member.skipsFirstWebsite ? undefined : member.backend;
  const backend = website === FIRST_WEBSITE ? first : member.websites?.[website];
  // Docker publishes no port of a container in the machine's network.
  return backend !== undefined && !isLoopback(backend.host) && member.transparentWebsites?.includes(website) !== true;
}

/** Pure. */
export function hidingPortsIn(route: RouteState): readonly number[] {
  const { listen, members, websites = [] } = route;
  if (members.some(({ activation }) => isPortMember(activation) && activation !== TRANSPARENT_MEMBER))
    return isLoopback(listen.host) ? [] : [listen.port];
  return directWebsites(route)
    .filter((website) => members.some((member) => hidesClients(member, website)))
    .map((website) => (websites.find(({ name }) => name === website) ?? route).listen.port);
}

/** Asks the router, because only it knows how the connections are made. */
export async function hidingPorts(router: HostRouter, target: string): Promise<Outcome<readonly number[]>> {
  const names = await routesOn(router, target);
  if (!names.ok) return names;
  const ports = new Set<number>();
  for (const name of names.value) {
    const route = await router.port.read(name);
    if (route.kind === 'unknown') return refused(refusal('evidence-unknown', route.because));
    for (const port of route.kind === 'seen' ? hidingPortsIn(route.value) : []) ports.add(port);
  }
  return ok([...ports]);
}
