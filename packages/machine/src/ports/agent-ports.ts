import type {
  ChannelPort,
  JobPort,
  LeasePort,
  MigrationPort,
  RestorePort,
  RoutePort,
  WorkloadPort,
} from '@idunn/authority';
import type { ExecPort } from '@idunn/host';
import type { Outcome } from '@idunn/kernel';
import type { HostPort, Plan, ReleasePort } from '@idunn/release';
import type { UpkeepPort } from './upkeep-port.ts';

export interface AgentReleasePort
  extends Pick<ReleasePort, 'materialize' | 'seal' | 'installed' | 'check' | 'collect'> {
  /** Whether the agent reads all of this plan, and its owner grants all that the plan names. Changes nothing. */
  accepts(plan: Plan): Promise<Outcome<'accepted'>>;
}

/** What an agent serves, and what the daemon sees of it. Planning is not here: the authority plans. */
export interface AgentPorts {
  readonly release: AgentReleasePort;
  /** A look at a granted target makes its signer, if it has none. */
  readonly host: HostPort;
  readonly workload: WorkloadPort;
  readonly channel: ChannelPort;
  readonly lease: LeasePort;
  readonly jobs?: JobPort;
  /** An agent on Windows has none. */
  readonly route?: RoutePort;
  readonly migration?: MigrationPort;
  readonly restore?: RestorePort;
  readonly upkeep: UpkeepPort;
  readonly exec?: ExecPort;
}
