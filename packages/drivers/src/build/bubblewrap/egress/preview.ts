import type { LookupFunction } from 'node:net';
import type { NetworkProfile } from '@idunn/config';
import { PUBLIC_PORTS, pinnedTo, type Resolver, reachOf } from '@idunn/release';
import { type Destination, isAdmitted } from './destination.ts';

/** How the egress proxy connects: directly to the addresses that were checked, or through the operator's proxy. */
export interface EgressWay {
  readonly lookup?: LookupFunction;
  readonly upstream?: URL;
}

/** The way to a destination for a preview's step, or `null` if the step must not reach it. */
export async function previewWay(
  profile: NetworkProfile,
  destination: Destination,
  upstream: URL | null,
  resolver: Resolver,
): Promise<EgressWay | null> {
  const { isOpen = false, mirrors = [] } = profile.preview ?? {};
  const isListed = isAdmitted(profile, destination);
  if (!isListed && !(isOpen && PUBLIC_PORTS.includes(destination.port))) return null;
  const addresses = await resolver.resolve(destination.host).catch(() => []);
  // Behind the operator's proxy, the machine often cannot resolve public names, so leave them to that proxy.
  if (addresses.length === 0)
    return upstream && (isListed || /\.[a-z]{2,}$/.test(destination.host)) ? { upstream } : null;
  const reach = reachOf(addresses, resolver.ownAddresses());
  // The network's list of hosts may include a production port on this machine. So of this machine's addresses, a
  // preview may reach only mirrors.
  const isMirror = isAdmitted({ ...profile, hosts: mirrors }, destination);
  if (reach === 'machine' ? !isMirror : reach === 'private' && !isListed) return null;
  return upstream && reach !== 'machine' ? { upstream } : { lookup: pinnedTo(addresses) };
}
