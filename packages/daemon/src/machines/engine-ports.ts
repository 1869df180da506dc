import type { FleetPorts, MachinePorts } from '@idunn/authority';
import { refusal, refused } from '@idunn/kernel';
import type { RemotePorts } from '@idunn/machine';
import type { ReleasePort } from '@idunn/release';
import type { DaemonContext } from '../context.ts';
import type { Drivers } from '../drivers.ts';

/** Which ports the engine gets for which machine. */
export function machinePorts(
  { machine, machines, fleet }: DaemonContext,
  drivers: Drivers,
  local: MachinePorts,
): Pick<FleetPorts, 'on' | 'machineOf' | 'otherMachines'> {
  const made = new Map<RemotePorts, MachinePorts>();
  return {
    on(name) {
      const remote = drivers.agents.at(name);
      if (remote === null) return local;
      // Not a spread: `jobs` follows the agent's greeting.
      const own = () => ({ release: { value: releaseOn(drivers, remote) }, removal: { value: local.removal } });
      const ports = made.get(remote) ?? (Object.create(remote, own()) as MachinePorts);
      made.set(remote, ports);
      return ports;
    },
    machineOf(target) {
      const node = fleet.last.fleet.bindings.get(target)?.binding.node;
      return node === undefined || machines.entry(node) === null ? machine.name : node;
    },
    otherMachines: () => machines.entries().flatMap(({ name, removed }) => (removed === null ? [name] : [])),
  };
}

/** The daemon plans and the agent builds. */
const releaseOn = ({ release: own, packages: { store } }: Drivers, { release }: RemotePorts): ReleasePort => ({
  ...own,
  materialize: (...asked) => release.materialize(...asked),
  installed: (digest) => release.installed(digest),
  check: async (digest, added, signal) =>
    (await release.check?.(digest, added, signal)) ??
    refused(refusal('agent-too-old', 'The agent of its machine is too old for that.')),
  async seal(plan, signal, progress) {
    const sealed = await release.seal(plan, signal, progress);
    if (sealed.ok && plan.package !== undefined) {
      await store.open(plan.package.digest);
      await store.usedElsewhere(plan.package.digest, sealed.value.release);
    }
    return sealed;
  },
  collect: (keep, before) =>
    release.collect(keep, async (digest, sealed) => {
      const isAgreed = (await before?.(digest, sealed)) ?? true;
      if (isAgreed) await store.goneElsewhere(digest);
      return isAgreed;
    }),
});
