import { BlockList } from 'node:net';

/**
 * Returns a test for whether an address is among these addresses and ranges. An IPv4 entry also matches its
 * IPv4-mapped IPv6 form. A text that is no address matches nothing.
 */
export function addressList(entries: readonly string[]): (address: string) => boolean {
  const list = new BlockList();
  for (const entry of entries) {
    const [address = '', bits] = entry.split('/');
    if (bits === undefined) list.addAddress(address, familyOf(address));
    else list.addSubnet(address, Number(bits), familyOf(address));
  }
  // Cache the last result, because nearly every checked request comes from the same peer.
  let last = { address: '', isListed: false };
  return (address) => {
    if (address !== last.address) last = { address, isListed: list.check(address, familyOf(address)) };
    return last.isListed;
  };
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (address.includes(':') ? 'ipv6' : 'ipv4');
