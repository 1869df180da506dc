import type {
  ChannelPort,
  JobPort,
  LeasePort,
  MigrationPort,
  RestorePort,
  RoutePort,
  SitePort,
  WorkloadPort,
} from '@idunn/authority';
import type { AnyPlan } from '@idunn/config';
import type {
  CertificatePort,
  ChangesPort,
  ExecPort,
  ForwardingPort,
  Host,
  HostBackups,
  HostKeys,
  LookPort,
  RouteSettingsPort,
  TrafficPort,
} from '@idunn/host';
import type { Outcome } from '@idunn/kernel';
import type { ContractPort, HostPort, ReleasePort } from '@idunn/release';
import type { AgentProjects } from './project-calls.ts';
import type { SecretsPort } from './secret-calls.ts';
import type { AgentSetup } from './setup-calls.ts';
import type { AgentServers, AgentTools } from './tool-calls.ts';
import type { TransferPort } from './transfer-calls.ts';
import type { UpkeepPort } from './upkeep-port.ts';

export interface AgentReleasePort
  extends Pick<ReleasePort, 'materialize' | 'seal' | 'installed' | 'check' | 'collect'> {
  /**
   * Checks that the agent supports the whole plan, and that its owner grants everything that the plan names. Changes
   * nothing.
   */
  accepts(plan: AnyPlan): Promise<Outcome<'accepted'>>;
}

/** The ports that an agent serves to the daemon. Planning is not among them, because the daemon plans. */
export interface AgentPorts {
  readonly release: AgentReleasePort;
  /** Calling `look` for a granted target creates its signer, if it has none. */
  readonly host: HostPort;
  readonly workload: WorkloadPort;
  readonly channel: ChannelPort;
  readonly lease: LeasePort;
  readonly jobs?: JobPort;
  /** An agent on Windows has no router, and so lacks this port. */
  readonly route?: RoutePort;
  readonly routeSettings?: RouteSettingsPort;
  readonly certificates?: CertificatePort;
  readonly traffic?: TrafficPort;
  readonly forwarding?: ForwardingPort;
  readonly site?: SitePort;
  readonly backups?: HostBackups;
  readonly changes?: ChangesPort;
  readonly migration?: MigrationPort;
  readonly restore?: RestorePort;
  readonly secrets?: SecretsPort;
  readonly contracts?: ContractPort;
  readonly keys?: HostKeys;
  readonly upkeep: UpkeepPort;
  readonly exec?: ExecPort;
  readonly looks?: LookPort;
  readonly transfers?: TransferPort;
  readonly tools?: AgentTools;
  readonly servers?: AgentServers;
  readonly setup?: AgentSetup;
  readonly projects?: AgentProjects;
  readonly containers?: NonNullable<Host['containers']>;
}
