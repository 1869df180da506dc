// Reads from grants how other services can reach a service beside its route: by a shared network or a published port.

const SHARED_NETWORK = 'shared-network:';
const PRIVATE_NETWORK = 'private-network:';

/** The grant by which a project shares the network of this name with the other projects that have the grant. */
export const sharedNetworkGrant = (network: string): string => SHARED_NETWORK + network;

/** The grant that gives a project a network of its own instead of an external one. */
export const privateNetworkGrant = (network: string): string => PRIVATE_NETWORK + network;

export const sharedNetworksIn = (grants: readonly string[] = []): readonly string[] =>
  grants.flatMap((grant) => (grant.startsWith(SHARED_NETWORK) ? grant.slice(SHARED_NETWORK.length) : []));

interface Listening {
  readonly host: string;
  readonly port: number;
}

/** What a binding or a plan opens. `websites` are the further ones, beside the route's own. */
export interface Opened {
  readonly grants: readonly string[] | undefined;
  readonly websites:
    | readonly { readonly listen: Listening; readonly names: readonly string[]; readonly prefixes?: unknown }[]
    | undefined;
}

/** A project publishes no more TCP ports than this, however wide a granted range is. */
const RANGE_LIMIT = 256;

const TCP_PORT_GRANT = /^port:(\[?(.+?)\]?):(\d+)(?:-(\d+))?$/;

export const grantedPorts = (grants: readonly string[]): readonly Listening[] =>
  grants.flatMap((grant) => {
    const [, , host, from, to = from] = TCP_PORT_GRANT.exec(grant) ?? [];
    const length = Math.min(RANGE_LIMIT, Number(to) - Number(from) + 1);
    return host === undefined ? [] : Array.from({ length }, (_, at) => ({ host, port: Number(from) + at }));
  });

/** The grants without one TCP port, at any address. A range keeps its other ports. */
export const withoutGrantedPort = (grants: readonly string[], port: number): string[] =>
  grants.flatMap((grant) => {
    const [, address, , from, to = from] = TCP_PORT_GRANT.exec(grant) ?? [];
    if (address === undefined || port < Number(from) || Number(to) < port) return grant;
    const range = (first: number, last: number): string[] =>
      first > last ? [] : [`port:${address}:${first === last ? first : `${first}-${last}`}`];
    return [...range(Number(from), port - 1), ...range(port + 1, Number(to))];
  });

/** The granted TCP ports, and the ports that a further website has to itself. */
export function publishedPortsIn({ grants = [], websites = [] }: Opened): readonly Listening[] {
  const whole = websites.filter(({ names, prefixes }) => names.length === 0 && prefixes === undefined);
  return [...grantedPorts(grants), ...whole.map(({ listen }) => listen)];
}

export const networkOpening = (network: string): string => `network ${network}`;
export const portOpening = (port: number): string => `port ${port}`;

/** The field `openings` of a node in the graph. A service without any gets no field. */
export function openingsOf(opened: Opened): { readonly openings?: readonly string[] } {
  const openings = [
    ...sharedNetworksIn(opened.grants).map(networkOpening),
    ...publishedPortsIn(opened).map(({ port }) => portOpening(port)),
  ];
  return openings.length === 0 ? {} : { openings };
}
