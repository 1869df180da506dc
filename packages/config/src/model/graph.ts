import { type Opened, openingsOf } from './openings.ts';

export const DEPENDENCY_KINDS = [
  'bootstrap',
  'required',
  'optional',
  'shared-infrastructure',
  'private',
  'external',
] as const;

interface Address {
  readonly host: string;
  readonly port: number;
}

interface Offering {
  readonly target: string;
  readonly capabilities: readonly {
    readonly name: string;
    readonly schema: string;
    readonly compatible: readonly string[];
  }[];
}

type Routed = { readonly listen: Address; readonly internal?: Address | undefined } | null;

/** How a service relates to other targets. */
export interface GraphContract {
  readonly dependencies: readonly PlannedDependency[];
  readonly after: readonly string[];
  readonly before: readonly string[];
  readonly conflicts: readonly string[];
}

export interface PlannedDependency {
  readonly kind: (typeof DEPENDENCY_KINDS)[number];
  readonly capability: string;
  readonly schema: string;
  /**
   * The target that provides it. `null` for a provider outside the fleet, and for an optional dependency that nothing
   * provides.
   */
  readonly provider: string | null;
  /** The provider's stable route, or the external endpoint. Omitted if there is neither. */
  readonly address?: Address;
  /** Set only for a provider outside the fleet. */
  readonly probe?: ExternalProbe;
  /** Set for a `[link.NAME]` of the binding. `capability` is then its name. */
  readonly link?: PlannedLink;
}

/** The port of a link that has no address. Released readers of a plan expect a number. */
export const NO_PORT = 0;

export interface PlannedLink {
  /** The port at which the dependent calls the link's name, or `NO_PORT`. */
  readonly port: number;
  /** The provider's openings that the link needs instead of its route, such as `network backend`. */
  readonly through?: readonly string[];
}

export type ExternalProbe = { readonly address: Address; readonly timeoutMs: number } & (
  | { readonly kind: 'tcp' }
  | { readonly kind: 'http'; readonly path: string; readonly statuses: readonly number[] }
);

/** A dependency that a target in the fleet must provide, with the candidate targets that the bindings allow. */
export interface OpenDependency extends Pick<PlannedDependency, 'kind' | 'capability' | 'schema' | 'link'> {
  readonly candidates: readonly string[];
}

/** What a recipe, or a project's binding, declares about other services. */
export interface DeclaredRelations {
  readonly capability: Offering['capabilities'];
  readonly dependency: readonly (Pick<PlannedDependency, 'kind' | 'capability' | 'schema'> & {
    readonly provider?: string | undefined;
  })[];
  readonly ordering?: Pick<GraphContract, 'after' | 'before'> | undefined;
  readonly conflicts: readonly string[];
}

/** What a recipe declares about its target's relations to other targets, given its binding. */
export interface Declaration extends Omit<GraphContract, 'dependencies'>, Offering {
  readonly address: Address | null;
  readonly openings?: readonly string[];
  readonly dependencies: readonly OpenDependency[];
  /** The dependencies that the binding satisfies from outside the fleet. They do not affect ordering. */
  readonly external?: readonly PlannedDependency[];
  /** The commit, if a service's recipe or binding has a line that `init` marked as a guess. */
  readonly guessedIn?: string;
}

const LOOPBACK: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '::1' };

/** Where a program of this machine reaches a route. */
export function reachedAt(route: Routed | undefined): Address | null {
  const address = route?.internal ?? route?.listen;
  return address ? { host: LOOPBACK[address.host] ?? address.host, port: address.port } : null;
}

/** The `node` of the daemon's own machine. */
export const OWN_NODE = 'local';

export const isLoopback = (host: string): boolean => /^(?:127\.|::1$|localhost$)/i.test(host);

/** Whether the programs run in containers that do not share the machine's loopback. */
export const hasOwnNetwork = ({ manager }: { readonly manager?: { driver: string; network?: string } }): boolean =>
  manager?.driver === 'container' && manager.network !== 'host';

/** The host name of a link or a dependency in a container. */
export const linkNameOf = (capability: string): string => capability.replaceAll('/', '-');

interface PortsAsked {
  readonly host: string;
  readonly fromPort?: number | undefined;
  readonly toPort?: number | undefined;
  readonly socket?: true;
}

/** Without a route, a program on another machine has an address only if each of its builds gets the same port. */
export const fixedAt = (machine: string | undefined, endpoint: PortsAsked | null | undefined): Address | null =>
  machine !== OWN_NODE && endpoint?.fromPort !== undefined && endpoint.fromPort === endpoint.toPort && !endpoint.socket
    ? { host: endpoint.host, port: endpoint.fromPort }
    : null;

const UNRELATED: GraphContract = { dependencies: [], after: [], before: [], conflicts: [] };

/** A plan as the capability graph sees it. */
export const nodeOf = ({
  target,
  capabilities,
  route,
  graph,
  machine,
  launch,
}: Offering & {
  readonly route: (NonNullable<Routed> & { readonly websites?: Opened['websites'] }) | null;
  readonly graph?: GraphContract;
  readonly machine?: string;
  readonly launch?: {
    readonly endpoint: PortsAsked | null;
    readonly manager?: { readonly driver: string; readonly grants?: readonly string[] };
  };
}) => ({
  target,
  capabilities,
  address: reachedAt(route) ?? fixedAt(machine, launch?.endpoint),
  ...openingsOf({ grants: launch?.manager?.grants, websites: route?.websites }),
  ...(graph ?? UNRELATED),
});
