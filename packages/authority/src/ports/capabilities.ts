import { placesOfAgent, type RouteContract, type TargetPlace } from '@idunn/config';
import { type FleetPorts, type MachinePorts, machineFor } from './engine-ports.ts';
import { ROUTE_DEFAULTS, type RouteCapabilities } from './route-port.ts';
import type { WorkloadCapabilities } from './workload-port.ts';

/** The capabilities that Idunn derives from the ports that a machine has. No driver declares them. */
interface JoinCapabilities {
  readonly runsCompanions: boolean;
  readonly runsJobs: boolean;
  /** The machine can check a release's files against its seal before a restart. */
  readonly checksReleases?: boolean;
  /** The machine can replay logged requests against a new build on a copy. */
  readonly replays?: boolean;
  /** One activation is a set of pods, which a cluster keeps running. */
  readonly runsPods?: boolean;
}

export type DriverCapabilities = WorkloadCapabilities & RouteCapabilities & JoinCapabilities;

/** Defaults for ports written before drivers declared capabilities. A supervisor must declare its own. */
export const DEFAULT_CAPABILITIES: DriverCapabilities = {
  ...ROUTE_DEFAULTS,
  provesAllProcessesGone: true,
  canGate: true,
  survivesReboot: false,
  runsCompanions: true,
  runsJobs: true,
};

export const isCluster = ({ workload }: Pick<MachinePorts, 'workload'>): boolean => workload.scale !== undefined;

export function capabilitiesFor(
  ports: FleetPorts,
  target: string,
  route: RouteContract | null = null,
): DriverCapabilities {
  const { workload, jobs, release, replay, route: proxy } = machineFor(ports, target);
  return {
    ...DEFAULT_CAPABILITIES,
    ...workload.capabilities,
    ...proxy.capabilities,
    ...(route === null ? {} : proxy.capabilitiesOf?.(route)),
    runsCompanions: workload.startCompanion !== undefined,
    runsJobs: jobs !== undefined,
    checksReleases: release.check !== undefined,
    ...(replay !== undefined && { replays: true }),
    ...(isCluster({ workload }) && { runsPods: true }),
  };
}

/**
 * The columns of the table of combinations that apply to a machine. An agent that cannot gate a start counts as
 * Windows, because every other agent can.
 */
export function placesOf({ link, workload }: MachinePorts): readonly TargetPlace[] {
  if (isCluster({ workload })) return ['cluster'];
  return link === undefined ? [] : placesOfAgent(workload.capabilities?.canGate === false ? 'windows' : 'linux');
}
