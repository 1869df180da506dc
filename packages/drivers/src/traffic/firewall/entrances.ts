// Finds the ways by which visitors reach a listening address.
import { isIP, isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { kernelFile } from '@idunn/system';
import { isInRange, type Packet } from './packet.ts';

export type PacketEntrance = Pick<Packet, 'family' | 'device' | 'address' | 'isFromStranger'>;

export interface DeviceAddress {
  readonly device: string;
  readonly address: string;
  readonly hasDefaultRoute: boolean;
}

const PRIVATE = ['10.0.0.0/8', '100.64.0.0/10', '172.16.0.0/12', '192.168.0.0/16', 'fc00::/7'];
const LINK_LOCAL = ['169.254.0.0/16', 'fe80::/10'];

const isIn = (ranges: readonly string[], address: string): boolean => ranges.some((one) => isInRange(address, one));
const familyOf = (address: string): Packet['family'] => (isIPv4(address) ? 'ip' : 'ip6');

export function readDeviceAddresses(): readonly DeviceAddress[] {
  const routed = Array.from(kernelFile('/proc/net/route').matchAll(/^(\S+)\s+0{8}\s/gm), ([, device]) => device);
  return Object.entries(networkInterfaces()).flatMap(([label, addresses = []]) => {
    // An alias such as `eth0:1` is only a label, and the rules see `eth0`.
    const [device = label] = label.split(':');
    return addresses
      .filter(({ internal, address }) => !internal && !isIn(LINK_LOCAL, address))
      .map(({ address }) => ({ device, address, hasDefaultRoute: routed.includes(device) }));
  });
}

/**
 * For a listener on all addresses, only the devices that face the internet count: Docker's bridges and a private
 * network do not. A private address with the default route counts, because a provider may translate a public one to it.
 * Pure.
 */
export function entrancesOf(host: string, addresses: readonly DeviceAddress[]): readonly PacketEntrance[] {
  if (isIP(host) !== 0 && host !== '0.0.0.0' && host !== '::') {
    const { device = null, hasDefaultRoute = false } = addresses.find(({ address }) => address === host) ?? {};
    return [{ family: familyOf(host), device, address: host, isFromStranger: hasDefaultRoute || !isIn(PRIVATE, host) }];
  }
  const facing = addresses.filter(({ address, hasDefaultRoute }) =>
    isIPv4(address) ? hasDefaultRoute || !isIn(PRIVATE, address) : host === '::' && !isIn(PRIVATE, address),
  );
  if (facing.length === 0) return [{ family: 'ip', device: null, address: null, isFromStranger: true }];
  return facing.map(({ device, address }) => ({ family: familyOf(address), device, address, isFromStranger: true }));
}
