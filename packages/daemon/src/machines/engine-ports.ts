import { statfs } from 'node:fs/promises';
import { availableParallelism, totalmem } from 'node:os';
import type { FleetPorts, MachinePorts, ReplayPort } from '@idunn/authority';
import type { Host } from '@idunn/host';
import { explicitWaits, type Plan } from '@idunn/release';
import { withBackupSettings } from '../backups/engine-ports.ts';
import { BackupKeeper } from '../backups/manager.ts';
import type { DaemonContext } from '../context.ts';
import type { Drivers } from '../drivers.ts';
import { hasRoomForTwo } from '../replay/room.ts';
import { routeParts } from '../routes/compose.ts';

/** Which ports the engine gets for which machine. */
export function machinePorts(
  context: DaemonContext,
  drivers: Drivers,
  local: MachinePorts,
): Pick<FleetPorts, 'on' | 'machineOf' | 'otherMachines'> {
  const { machine, machines, fleet, log } = context;
  const { hosts } = drivers;
  const keeper = new BackupKeeper(context, drivers);
  const made = new Map<Host, MachinePorts>();
  const replayOn =
    (host: Host): ReplayPort =>
    async (builds, ...rest) => {
      const bound = fleet.last.fleet.bindings.get(builds.candidate.plan.target);
      const [settings, explicit] = [bound?.binding.rehearsal, bound === undefined ? [] : explicitWaits(bound)];
      const deps = { ...routeParts(context, drivers), host, settings, explicit, clock: machine.clock };
      return (await import('../replay/replay.ts')).replay(deps, builds, ...rest);
    };
  async function mayReplayEarly(plan: Plan): Promise<boolean> {
    const disks = await Promise.all(
      [context.directories.releases, context.directories.state].map((one) => statfs(one)),
    );
    const freeDiskBytes = Math.min(...disks.map(({ bavail, bsize }) => bavail * bsize));
    const services = fleet.last.targets.length;
    const memory = { availableBytes: process.availableMemory(), totalBytes: totalmem() };
    return hasRoomForTwo(plan, { cores: availableParallelism(), memory, freeDiskBytes, services });
  }
  // A spread would fix the optional ports, which change when the agent reconnects.
  const portsOf = (host: Host): MachinePorts =>
    Object.create(host === hosts.local ? local : host, {
      // The engine wraps a further replica's ports in a Proxy, which may replace only configurable properties.
      removal: { value: local.removal, configurable: true },
      replay: { value: replayOn(host), configurable: true },
      ...(host === hosts.local && { mayReplayEarly: { value: mayReplayEarly, configurable: true } }),
      ...withBackupSettings(host, keeper, (error) => log.warn({ part: 'backups' }, String(error))),
    });
  return {
    on(name) {
      const host = hosts.on(name);
      const ports = made.get(host) ?? portsOf(host);
      made.set(host, ports);
      return ports;
    },
    machineOf(target) {
      const node = fleet.last.fleet.bindings.get(target)?.binding.node;
      return node === undefined || (machines.entry(node) ?? hosts.clusters.at(node)) === null ? machine.name : node;
    },
    otherMachines: () => [
      ...machines.entries().flatMap(({ name, removed }) => (removed === null ? [name] : [])),
      ...hosts.clusters.names(),
    ],
  };
}
