// Chooses the source of a connection to a published port, so that the container sees what it would see under Docker.
import { BlockList, isIPv4, type Socket } from 'node:net';
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os';
import { standInFor } from '@idunn/config/model/stand-ins';

const DOCKER_BRIDGE = /^(?:docker\d+|br-[\da-f]{12})$/;

type Devices = NodeJS.Dict<readonly Pick<NetworkInterfaceInfo, 'family' | 'cidr'>[]>;

/**
 * Whether the container is to see this client's own address. As under Docker, it sees the gateway for a client on
 * IPv6, on loopback or in another container. It would answer the last two past the machine's NAT. Pure.
 */
export function keepsAddress(client: string, container: string, devices: Devices): boolean {
  if (!isIPv4(client) || client.startsWith('127.')) return false;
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
  const client = peer.replace(/^::ffff:/i, '');
  if (!keepsAddress(client, backend.host, networkInterfaces())) return socket.connect(backend);
  const { address, typeOfService } = standInFor(client);
  // NAT looks only at the first packet. Node would apply an earlier call only once the socket is connected.
  socket.once('connectionAttempt', () => socket.setTypeOfService(typeOfService));
  return socket.connect({ ...backend, localAddress: address });
}
