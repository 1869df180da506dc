import { BlockList, isIP } from 'node:net';

/** RFC 1918, RFC 6598 (which VPNs use), RFC 4193, and loopback. */
const RANGES = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10', '127.0.0.0/8', 'fc00::/7', '::1/128'];

const familyOf = (host: string): 'ipv4' | 'ipv6' => (isIP(host) === 6 ? 'ipv6' : 'ipv4');

/** A text that is no address or range includes nothing. */
function isInRanges(host: string, ranges: readonly string[]): boolean {
  const list = new BlockList();
  for (const [network = '', bits] of ranges.map((range) => range.split('/'))) {
    const most = isIP(network) === 6 ? 128 : 32;
    const length = bits === undefined ? most : Number.parseInt(bits, 10);
    if (isIP(network) !== 0 && length >= 0 && length <= most) list.addSubnet(network, length, familyOf(network));
  }
  return isIP(host) !== 0 && list.check(host, familyOf(host));
}

/** Whether `host` is an IP address of a private network. A host name never is. */
export const isPrivateAddress = (host: string): boolean => isInRanges(host, RANGES);

/** Whether a list of allowed addresses lets the programs of the machine itself in. */
export const admitsLoopback = (allow: readonly string[]): boolean => isInRanges('127.0.0.1', allow);
