import { BlockList } from 'node:net';

/** Whether a peer's forwarding headers are trusted. */
export type TrustsPeer = (address: string) => boolean;

/** The default for a route that names no proxies: trust every process on this machine. */
const LOOPBACK = ['127.0.0.0/8', '::1'];

/** `proxies` are addresses and ranges. An IPv4 entry also matches its IPv4-mapped IPv6 form. */
export function trustIn(proxies: readonly string[] = LOOPBACK): TrustsPeer {
  const trusted = new BlockList();
  for (const proxy of proxies) {
    const [address = '', bits] = proxy.split('/');
    if (bits === undefined) trusted.addAddress(address, familyOf(address));
    else trusted.addSubnet(address, Number(bits), familyOf(address));
  }
  // Cache the last result, because nearly every checked request comes from the same proxy.
  let last = { address: '', isTrusted: false };
  return (address) => {
    if (address !== last.address) last = { address, isTrusted: trusted.check(address, familyOf(address)) };
    return last.isTrusted;
  };
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (address.includes(':') ? 'ipv6' : 'ipv4');
