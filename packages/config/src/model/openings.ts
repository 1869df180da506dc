// Reads from grants how other services can reach a service beside its route: by a shared network or a published port.

const SHARED_NETWORK = 'shared-network:';
const PRIVATE_NETWORK = 'private-network:';

/** The grant by which a project shares the network of this name with the other projects that have the grant. */
export const sharedNetworkGrant = (network: string): string => SHARED_NETWORK + network;

/** The grant that gives a project a network of its own in the place of an external one. */
export const privateNetworkGrant = (network: string): string => PRIVATE_NETWORK + network;

export const sharedNetworksIn = (grants: readonly string[] = []): readonly string[] =>
  grants.flatMap((grant) => (grant.startsWith(SHARED_NETWORK) ? grant.slice(SHARED_NETWORK.length) : []));

/** The TCP ports that the grants publish one by one. */
export const publishedPortsIn = (grants: readonly string[] = []): readonly { host: string; port: number }[] =>
  grants.flatMap((grant) => {
    const [, host, port] = /^port:\[?(.+?)\]?:(\d+)$/.exec(grant) ?? [];
    return host === undefined ? [] : { host, port: Number(port) };
  });

export const networkOpening = (network: string): string => `network ${network}`;
export const portOpening = (port: number): string => `port ${port}`;

/** The field `openings` of a node in the graph. A service without any gets no field. */
export function openingsOf(grants: readonly string[] | undefined): { readonly openings?: readonly string[] } {
  const openings = [
    ...sharedNetworksIn(grants).map(networkOpening),
    ...publishedPortsIn(grants).map(({ port }) => portOpening(port)),
  ];
  return openings.length === 0 ? {} : { openings };
}
