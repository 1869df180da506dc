// What a plan says to a driver other than the built-in ones. A plan for those has none of it, and keeps its digest.

/** Who starts and holds a program in the daemon's place. */
export type ManagerContract = SystemdContract | ContainerContract | NomadContract;

/** A transient unit for each activation. */
export interface SystemdContract {
  readonly driver: 'systemd';
  /** What the names of its units begin with; `null`: `idunn-` and the fleet's id. */
  readonly namespace: string | null;
  /** The binding names no user, so systemd allocates one. */
  readonly dynamicUser: boolean;
  /** The protections that are off. */
  readonly relaxed: readonly Protection[];
  readonly mounts: readonly { readonly source: string; readonly destination: string; readonly writable: boolean }[];
  readonly devices: readonly string[];
}

/** What a unit has unless its binding names it in `workload.relax`. */
export const PROTECTIONS = [
  'protect-system',
  'protect-home',
  'protect-kernel',
  'protect-proc',
  'private-tmp',
  'private-devices',
  'system-call-filter',
  'address-families',
  'restrict-namespaces',
] as const;
export type Protection = (typeof PROTECTIONS)[number];

/** A container for each activation. */
export interface ContainerContract {
  readonly driver: 'container';
  /** `host`, `none`, or one of the engine's networks. */
  readonly network: string;
  readonly mounts: readonly { readonly source: string; readonly destination: string; readonly writable: boolean }[];
  readonly devices: readonly string[];
  /** Directories of the image that are writable, empty and in memory. */
  readonly scratch: readonly string[];
  /** Directories of the state, by their name in its root, that the image expects at a path of its own. */
  readonly stores: readonly { readonly path: string; readonly mount: string }[];
  /** The program's fixed port in its own network; a relay leads there from the endpoint's socket. Absent: none. */
  readonly port?: number;
  /** The program may write to the image's directories; that ends with the container. Absent: they are read-only. */
  readonly writable?: true;
}

/** An allocation for each activation. */
export interface NomadContract {
  readonly driver: 'nomad';
}

/** The proxy that carries a route in the router's place. */
export type ProxyContract = HaproxyContract | NginxContract;

export interface HaproxyContract {
  readonly driver: 'haproxy';
}

export interface NginxContract {
  readonly driver: 'nginx' | 'nginx-stream';
}
