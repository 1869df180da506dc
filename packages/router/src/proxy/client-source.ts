// Chooses the source of a connection to a published port, so that the container sees what it would see under Docker.
import { BlockList, isIP, isIPv4, type Socket } from 'node:net';
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os';
import { standInFor } from '@idunn/config/model/stand-ins';

const DOCKER_BRIDGE = /^(?:docker\d+|br-[\da-f]{12})$/;

/** The dummy address of RFC 7600. A client that has reset its connection has no address, and must not pass as local. */
const UNKNOWN_CLIENT = '192.0.0.8';

type Devices = NodeJS.Dict<readonly Pick<NetworkInterfaceInfo, 'family' | 'cidr'>[]>;

/** The address that stands for this peer of the router. `null` if a container sees the gateway for it in any case. */
export function sourceOf(peer: string): string | null {
  const client = peer.replace(/^::ffff:/i, '');
  if (isIPv4(client)) return client.startsWith('127.') ? null : client;
  return isIP(client) === 0 ? UNKNOWN_CLIENT : null;
}

/**
 * Whether the container is to see this client's own address. As under Docker, it sees the gateway for a client on
 * IPv6, on loopback or in another container. It would answer the last two past the machine's NAT. Pure.
 */
export function keepsAddress(client: string, container: string, devices: Devices): boolean {
  if (sourceOf(client) === null) return false;
  return !Object.entries(devices).some(([name, addresses = []]) =>
    addresses.some(({ family, cidr }) => {
      if (family !== 'IPv4' || cidr === null) return false;
      const [address = '', bits] = cidr.split('/');
      const subnet = new BlockList();
      subnet.addSubnet(address, Number(bits));
      return subnet.check(client) && (DOCKER_BRIDGE.test(name) || subnet.check(container));
    }),
  );
}

export function connectAsClient(socket: Socket, backend: { host: string; port: number }, peer: string): Socket {
  const client = sourceOf(peer);
  if (client === null || !keepsAddress(client, backend.host, networkInterfaces())) return socket.connect(backend);
  const { address, typeOfService } = standInFor(client);
  // NAT looks only at the first packet. Node would apply an earlier call only once the socket is connected.
  socket.once('connectionAttempt', () => socket.setTypeOfService(typeOfService));
  return socket.connect({ ...backend, localAddress: address });
}
