import { BlockList } from 'node:net';

/** Whether what a peer says about its own client is believed. */
export type TrustsPeer = (address: string) => boolean;

/** Of a route that names no proxies: every process of this machine. */
const LOOPBACK = ['127.0.0.0/8', '::1'];

/** `proxies` are addresses and ranges. One of IPv4 also counts as an IPv6 socket writes it. */
export function trustIn(proxies: readonly string[] = LOOPBACK): TrustsPeer {
  const trusted = new BlockList();
  for (const proxy of proxies) {
    const [address = '', bits] = proxy.split('/');
    if (bits === undefined) trusted.addAddress(address, familyOf(address));
    else trusted.addSubnet(address, Number(bits), familyOf(address));
  }
  // Nearly every request that is asked about comes from the same proxy.
  let last = { address: '', isTrusted: false };
  return (address) => {
    if (address !== last.address) last = { address, isTrusted: trusted.check(address, familyOf(address)) };
    return last.isTrusted;
  };
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (address.includes(':') ? 'ipv6' : 'ipv4');
