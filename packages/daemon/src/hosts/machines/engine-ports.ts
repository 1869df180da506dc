import type { FleetPorts, MachinePorts, RehearseWithReplay, ReplayPort } from '@idunn/authority';
import { explicitWaits } from '@idunn/config';
import type { Host } from '@idunn/host';
import { type Outcome } from '@idunn/kernel';
import { samplesLogins } from '../../apps/routes/logins.ts';
import { routeParts } from '../../apps/routes/wiring.ts';
import type { DaemonContext } from '../../core/context.ts';
import { type Drivers, hiddenFromSteps } from '../../core/drivers.ts';
import { withBackupSettings } from '../../data/backups/engine-ports.ts';
import { BackupKeeper } from '../../data/backups/manager.ts';
import { dataOfRecipe } from '../../data/recipe-data.ts';
import type { Replays } from '../../deploy/replay/replays.ts';

/** A container engine that does not answer cannot replace a container either. */
const foundOrNone = <T>(found: Outcome<readonly T[]>): readonly T[] => (found.ok ? found.value : []);

/** Which ports the engine gets for which machine. */
export function machinePorts(
  context: DaemonContext,
  drivers: Drivers,
  local: MachinePorts,
): Pick<FleetPorts, 'on' | 'machineOf' | 'otherMachines'> {
  const { machine, machines, fleet } = context;
  const { hosts } = drivers;
  const keeper = new BackupKeeper(context, drivers);
  const portsByHost = new Map<Host, MachinePorts>();
  async function replaysOn(host: Host): Promise<Replays> {
    const { Replays } = await import('../../deploy/replay/replays.ts');
    return new Replays({
      of(target) {
        const bound = fleet.last.fleet.bindings.get(target);
        if (bound === undefined) return null;
        const [settings, explicit] = [bound.binding.rehearsal, explicitWaits(bound)];
        const keepReport = drivers.deploymentLogs.keepReport.bind(drivers.deploymentLogs);
        const logins = samplesLogins(bound.binding) ? async () => host.traffic?.logins?.(target) : undefined;
        return { ...routeParts(context, drivers), host, logins, settings, explicit, clock: machine.clock, keepReport };
      },
      // These are paths of this machine. An agent hides its own.
      hidden: () => (host === hosts.local ? hiddenFromSteps(fleet.last.fleet) : []),
    });
  }
  function replayPorts(host: Host): PropertyDescriptorMap {
    let loaded: Promise<Replays> | undefined;
    const replays = (): Promise<Replays> => (loaded ??= replaysOn(host));
    const replay: ReplayPort = async (...order) => (await replays()).replay(...order);
    const rehearse: RehearseWithReplay = async (...order) => (await replays()).rehearse(...order);
    return {
      replay: { value: replay, configurable: true },
      // An older agent cannot inspect during a rehearsal, and the agent may be replaced while the daemon runs.
      rehearseWithReplay: {
        get: () => (host === hosts.local || host.migration?.inspect ? rehearse : undefined),
        configurable: true,
      },
    };
  }
  // Inherit instead of spreading. A spread would freeze the optional ports, which change when the agent reconnects.
  const portsOf = (host: Host): MachinePorts =>
    Object.create(host === hosts.local ? local : host, {
      // The engine wraps a further replica's ports in a Proxy, which may replace only configurable properties.
      removal: { value: local.removal, configurable: true },
      backUpLive: { value: keeper.takeBefore.bind(keeper), configurable: true },
      ownData: { value: (target: string) => dataOfRecipe(host, target).then(foundOrNone), configurable: true },
      ...replayPorts(host),
      ...withBackupSettings(host, context, keeper, drivers.moves),
    });
  return {
    on(name) {
      const host = hosts.on(name);
      const ports = portsByHost.get(host) ?? portsOf(host);
      portsByHost.set(host, ports);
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
