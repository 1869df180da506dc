import type { FleetPorts, MachinePorts } from '@idunn/authority';
import type { Host } from '@idunn/host';
import type { DaemonContext } from '../context.ts';
import type { Hosts } from './hosts.ts';

/** Which ports the engine gets for which machine. */
export function machinePorts(
  { machine, machines, fleet }: DaemonContext,
  hosts: Hosts,
  local: MachinePorts,
): Pick<FleetPorts, 'on' | 'machineOf' | 'otherMachines'> {
  const made = new Map<Host, MachinePorts>([[hosts.local, local]]);
  return {
    on(name) {
      const host = hosts.on(name);
      // Not a spread: optional ports follow the agent's greeting.
      const ports = made.get(host) ?? (Object.create(host, { removal: { value: local.removal } }) as MachinePorts);
      made.set(host, ports);
      return ports;
    },
    machineOf(target) {
      const node = fleet.last.fleet.bindings.get(target)?.binding.node;
      return node === undefined || machines.entry(node) === null ? machine.name : node;
    },
    otherMachines: () => machines.entries().flatMap(({ name, removed }) => (removed === null ? [name] : [])),
  };
}
