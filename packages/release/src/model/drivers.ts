// What a plan says to a driver other than the built-in ones. A plan for those has none of it, and keeps its digest.

/** Who starts and holds a program in the daemon's place. */
export type ManagerContract = SystemdContract | ContainerContract | NomadContract;

/** A transient unit for each activation. */
export interface SystemdContract {
  readonly driver: 'systemd';
}

/** A container for each activation. */
export interface ContainerContract {
  readonly driver: 'container';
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
