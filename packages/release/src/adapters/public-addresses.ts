// Classifies the addresses of a host name, so that a preview's fetches reach only public hosts.

import type { LookupAddress } from 'node:dns';
import { lookup } from 'node:dns/promises';
import { BlockList, isIP, type LookupFunction } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isPrivateAddress } from '@idunn/kernel';

/** The address ranges that lead back to this machine. */
const SELF = ['0.0.0.0/8', '127.0.0.0/8', '::/127'];
/**
 * Further ranges that are not public: link-local (with the clouds' metadata services), Azure's and Oracle's internal
 * addresses, multicast, and local NAT64.
 */
const SPECIAL = ['169.254.0.0/16', 'fe80::/9', '168.63.129.16/32', '192.0.0.0/24', '224.0.0.0/3', '64:ff9b:1::/48'];

/** The allowed ports of a public address. Other ports may be forwarded to this machine, or accept mail. */
export const PUBLIC_PORTS: readonly number[] = [80, 443];

export interface Resolver {
  /** Rejects if the name has no address. */
  readonly resolve: (host: string) => Promise<readonly LookupAddress[]>;
  readonly ownAddresses: () => readonly string[];
}

export const SYSTEM_RESOLVER: Resolver = {
  resolve: (host) => lookup(host, { all: true }),
  ownAddresses: () => Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address)),
};

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIP(address) === 6 ? 'ipv6' : 'ipv4');

function isIn(ranges: readonly string[], address: string): boolean {
  const list = new BlockList();
  for (const [network = '', bits] of ranges.map((range) => range.split('/'))) {
    list.addSubnet(network, Number(bits ?? (isIP(network) === 6 ? 128 : 32)), familyOf(network));
  }
  return list.check(address, familyOf(address));
}

/** Where a host name's addresses lead. If they differ, `machine` wins over `private`, and `private` over `public`. */
export function reachOf(
  resolved: readonly LookupAddress[],
  ownAddresses: readonly string[],
): 'machine' | 'private' | 'public' {
  // Judge a NAT64 address as IPv4, because the gateway uses its last 32 bits as an IPv4 address.
  const addresses = resolved.map(({ address }) => address.replace(/^64:ff9b::(?=[^:]+(?::[^:]+)?$)/, '::ffff:'));
  if (addresses.some((address) => isIn([...SELF, ...ownAddresses], address))) return 'machine';
  return addresses.some((address) => isPrivateAddress(address) || isIn(SPECIAL, address)) ? 'private' : 'public';
}

/** Makes a connection use the addresses that were judged. A second lookup could give others. */
export const pinnedTo =
  (addresses: readonly LookupAddress[]): LookupFunction =>
  (_host, { all }, done) =>
    process.nextTick(() => done(null, all ? [...addresses] : (addresses[0]?.address ?? ''), addresses[0]?.family));

/** The lookup for a request of a URL. Rejects unless the URL leads to a public host. */
export async function publicLookup({ host, hostname, port }: URL, resolver = SYSTEM_RESOLVER): Promise<LookupFunction> {
  const addresses = await resolver.resolve(hostname.replace(/^\[|\]$/g, ''));
  if (port === '' && reachOf(addresses, resolver.ownAddresses()) === 'public') return pinnedTo(addresses);
  throw new Error(`a preview fetches only from public hosts on port 443, not from ${host}`);
}
