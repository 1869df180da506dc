import type { EngineApi } from '@idunn/authority';
import { type Binding, type Fleet, sitePlaces } from '@idunn/config';
import type { BoundPlace } from '@idunn/host';
import { ok, refusal, refused } from '@idunn/kernel';
import { type DaemonContext, OBSERVER_TARGET } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { BuildCaches } from './build-caches.ts';
import { diskChecks } from './disk-checks.ts';
import { DiskSurveys } from './disk-surveys.ts';
import { MachineSampler } from './machine-sampler.ts';
import type { MachineMeters } from './sampler.ts';

const PRUNE_LIMIT_MS = 1_800_000;

export function wireMachineMeters(context: DaemonContext, { hosts, usage }: Drivers, engine: EngineApi): MachineMeters {
  const { machine, machines, log } = context;
  const names = () => [machine.name, ...machines.entries().flatMap(({ name, removed }) => (removed ? [] : name))];
  const load = new MachineSampler({
    names,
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
      const { upkeep } = hosts.on(name);
      return (upkeep.diskUse ?? upkeep.disks)?.(targets, places, signal);
    },
  });
  const buildCaches = new BuildCaches({
    ...machine,
    machines: names,
    // The daemon's machine builds for a cluster.
    machineOf: (target) => names().find((name) => name === engine.machineOf(target)) ?? machine.name,
    transactionOf: async (target) => (await engine.target(target))?.transaction ?? null,
    limit: async (name, signal) => hosts.on(name).upkeep.limitBuildCache?.(signal),
    warn: (text) => log.warn({ part: 'usage' }, text),
  });
  engine.subscribe((event) => buildCaches.notice(event));
  const prune: MachineMeters['prune'] = async (name) => {
    const report = await hosts.on(name).upkeep.prune?.(AbortSignal.timeout(PRUNE_LIMIT_MS));
    if (report === undefined) {
      const reason = `The agent of ${name} is not connected, or too old to prune.`;
      return refused(refusal('agent-too-old', reason));
    }
    disks.forget(name);
    return ok({ schema: 'idunn.pruned/v1', machine: name, ...report, problems: [...report.problems] });
  };
  return { load, disks, buildCaches, prune, doctor: () => diskChecks(disks, names()) };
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
