import { type FleetPorts, machineFor } from './engine-ports.ts';
import { ROUTE_DEFAULTS, type RouteCapabilities } from './route-port.ts';
import type { WorkloadCapabilities } from './workload-port.ts';

export type DriverCapabilities = WorkloadCapabilities & RouteCapabilities;

/** For ports written before drivers declared anything. A supervisor has to declare its own. */
export const DEFAULT_CAPABILITIES: DriverCapabilities = {
  ...ROUTE_DEFAULTS,
  provesAllProcessesGone: true,
  canGate: true,
  survivesReboot: false,
};

export const capabilitiesFor = (ports: FleetPorts, target: string): DriverCapabilities => ({
  ...DEFAULT_CAPABILITIES,
  ...machineFor(ports, target).workload.capabilities,
  ...ports.route.capabilities,
});
