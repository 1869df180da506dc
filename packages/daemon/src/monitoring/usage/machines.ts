import { type Binding, type Fleet, sitePlaces } from '@idunn/config';
import type { BoundPlace } from '@idunn/host';
import { type DaemonContext, OBSERVER_TARGET } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { DiskSurveys } from './disk-surveys.ts';
import { MachineSampler } from './machine-sampler.ts';
import type { MachineMeters } from './sampler.ts';

export function wireMachineMeters(context: DaemonContext, { hosts, usage }: Drivers): MachineMeters {
  const { machine, machines, log } = context;
  const load = new MachineSampler({
    names: () => [machine.name, ...machines.entries().flatMap(({ name, removed }) => (removed === null ? name : []))],
    loadOf: async (name) => hosts.on(name).upkeep.load?.(),
    store: usage,
    clock: machine.clock,
    onFault: (err) => log.warn({ err, part: 'usage' }, 'a machine was not measured'),
  });
  const disks = new DiskSurveys({
    ...machine,
    async measure(name, signal) {
      const { fleet } = context.fleet.last;
      const bindings = [...fleet.bindings.values()].flatMap(({ binding }) =>
        binding.target === OBSERVER_TARGET ? [] : binding,
      );
      const places = bindings
        .filter(({ node }) => (hosts.hasFilesHere(node) ? machine.name : node) === name)
        .flatMap((binding) => placesOf(fleet, binding));
      // The daemon's machine also keeps the sources of the services that run elsewhere.
      const targets = bindings.flatMap(({ target, node }) => (name === machine.name || node === name ? target : []));
      return hosts.on(name).upkeep.disks?.(targets, places, signal);
    },
  });
  return { load, disks };
}

function placesOf(fleet: Fleet, binding: Binding): BoundPlace[] {
  const { target, state } = binding;
  const paths = [
    ['data', state?.root],
    ['backups', state?.backup_root],
    ['builds', sitePlaces(fleet, binding).releaseRoot],
  ] as const;
  return paths.flatMap(([kind, path]) => (path === undefined ? [] : { kind, target, path }));
}
