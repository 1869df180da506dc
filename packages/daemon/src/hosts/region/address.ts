import { BlockList } from 'node:net';
import type { NetworkInterfaceInfo } from 'node:os';
import { isPrivateAddress, type Outcome, ok, refusal, refused } from '@idunn/kernel';

/** Matches bridges of containers and virtual machines. Their addresses repeat on every server, and reach no other. */
const LOCAL_BRIDGE = /^(?:docker|br-[0-9a-f]{12}$|podman|cni|virbr|lx[cd]br|incusbr|flannel|nomad)/;
const LINK_LOCAL = /^(?:fe80:|169\.254\.)/;

type Assigned = Pick<NetworkInterfaceInfo, 'address' | 'cidr' | 'family' | 'internal'>;

/** The address of a region's only machine, if that has no private network. */
const LOOPBACK = '127.0.0.1';

/**
 * Finds this machine's address in a private network. `peer` is a member's IP address. If several fit, the refusal lists
 * them in `detail.addresses`. A machine that `isAlone` needs no such network.
 */
export function findAddress(
  interfaces: NodeJS.Dict<readonly Assigned[]>,
  peer?: string,
  isAlone = false,
): Outcome<string> {
  const usable = Object.entries(interfaces)
    .flatMap(([name, assigned = []]) => (LOCAL_BRIDGE.test(name) ? [] : assigned))
    .filter(({ internal, address }) => !internal && isPrivateAddress(address) && !LINK_LOCAL.test(address));
  const inPeerNetwork = usable.filter((assigned) => peer !== undefined && isInNetwork(assigned, peer));
  const best =
    [inPeerNetwork, usable.filter(({ family }) => family === 'IPv4'), usable].find((some) => some.length > 0) ?? [];
  const addresses = [...new Set(best.map(({ address }) => address))];
  if (addresses[0] === undefined) {
    if (isAlone) return ok(LOOPBACK);
    const remedy = 'Put the servers into a private network at your provider, or into one of WireGuard or Tailscale.';
    return refused(refusal('region-address-unusable', 'The server has no address in a private network.', { remedy }));
  }
  if (addresses.length === 1) return ok(addresses[0]);
  const reason = `The server has several private addresses: ${addresses.join(', ')}.`;
  const remedy = 'Name the one that the other machines reach with --address. For a region of one machine, any will do.';
  return refused(refusal('region-address-unusable', reason, { remedy, detail: { addresses } }));
}

function isInNetwork({ address, cidr, family }: Assigned, peer: string): boolean {
  if (cidr === null) return false;
  const [network, kind] = [new BlockList(), family === 'IPv4' ? 'ipv4' : 'ipv6'] as const;
  network.addSubnet(address, Number(cidr.split('/')[1]), kind);
  return network.check(peer, kind);
}
