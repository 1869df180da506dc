import { type FleetPorts, machineFor } from './engine-ports.ts';
import { ROUTE_DEFAULTS, type RouteCapabilities } from './route-port.ts';
import type { WorkloadCapabilities } from './workload-port.ts';

export type DriverCapabilities = WorkloadCapabilities & RouteCapabilities;

/** What a driver that declares nothing is taken to do. */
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
