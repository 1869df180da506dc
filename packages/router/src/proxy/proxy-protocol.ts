import { isIPv6 } from 'node:net';

const SIGNATURE = Buffer.from('0d0a0d0a000d0a515549540a', 'hex');
/** Version 2, command PROXY. */
const PROXY = 0x21;
const TCP_OVER_IPV4 = 0x11;
const TCP_OVER_IPV6 = 0x21;

export interface SocketEnd {
  readonly address: string;
  readonly port: number;
}

/** The header of PROXY protocol version 2: who the client is, and where it connected to. */
export function proxyHeader(client: SocketEnd, local: SocketEnd): Buffer {
  const asIPv6 = isIPv6(bare(client.address)) || isIPv6(bare(local.address));
  const addresses = Buffer.concat([bytesOf(client.address, asIPv6), bytesOf(local.address, asIPv6)]);
  const ports = Buffer.alloc(4);
  ports.writeUInt16BE(client.port, 0);
  ports.writeUInt16BE(local.port, 2);
  const head = Buffer.from([PROXY, asIPv6 ? TCP_OVER_IPV6 : TCP_OVER_IPV4, 0, addresses.length + ports.length]);
  return Buffer.concat([SIGNATURE, head, addresses, ports]);
}

/** Strips the IPv4-mapped prefix and the zone. */
const bare = (address: string): string => address.replace(/^::ffff:(?=\d+\.)/i, '').replace(/%.*$/, '');

function bytesOf(address: string, asIPv6: boolean): Buffer {
  const text = bare(address);
  if (isIPv6(text)) return ipv6Bytes(text);
  const ipv4Bytes = Buffer.from(text.split('.').map(Number));
  return asIPv6 ? Buffer.concat([Buffer.alloc(10), Buffer.from([0xff, 0xff]), ipv4Bytes]) : ipv4Bytes;
}

function ipv6Bytes(text: string): Buffer {
  const [left = '', right] = text.split('::');
  const groups = (part: string): string[] => (part === '' ? [] : part.split(':'));
  const before = groups(left);
  const after = groups(right ?? '');
  const zeros = Array.from({ length: 8 - before.length - after.length }, () => '0');
  return Buffer.from([...before, ...zeros, ...after].map((group) => group.padStart(4, '0')).join(''), 'hex');
}
