import type { MachineLink } from '@idunn/authority';
import type { ClusterSettings, RouteContract } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { HostCheck } from '../doctor/checks.ts';
import type { Host } from '../host.ts';
import type { HostOptions } from '../options.ts';

export interface ClusterHostOptions {
  /** The options of the daemon's own host. */
  readonly host: HostOptions;
  readonly name: string;
  /** Called at each use. Another kubeconfig, context or namespace needs a new host. */
  readonly settings: () => ClusterSettings;
  /** Whether the daemon's records have a service that may be running in this cluster. */
  readonly isInUse?: () => Promise<boolean>;
}

/** One namespace of a Kubernetes cluster. */
export interface ClusterHost extends Host {
  readonly link: MachineLink;
  /** The lines of `idunn doctor` about the cluster and its registry. */
  checks(): Promise<readonly HostCheck[]>;
  /** Refuses a route whose Service or Ingress belongs to somebody else. */
  checkRoute(route: RouteContract): Promise<Outcome<unknown>>;
  /** Closes the connection. The pods keep running. */
  close(): void;
}
