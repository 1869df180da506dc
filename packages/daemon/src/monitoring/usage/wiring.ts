import { type EngineApi, isStoppedByRestore, type WatchPort } from '@idunn/authority';
import { absent, messageOf, unknown } from '@idunn/kernel';
import type { SleepParts } from '../../apps/sleep/api.ts';
import { type DaemonContext, OBSERVER_TARGET } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { backupOfServer } from '../../core/fleet/apps.ts';
import { readRecord, readServicePlan } from '../../core/records.ts';
import { serversOn } from '../../hosts/machines/servers.ts';
import { fleetContainers } from '../../projects/containers.ts';
import { projectReader, troubleOf } from '../../projects/status.ts';
import { wireMachineMeters } from './machines.ts';
import { Sampler } from './sampler.ts';

/**
 * Adds the sampler's remedies to the watch's. `sampler` is a function, because the engine is created before the
 * sampler.
 */
export const withRemediesOf = (sampler: () => Sampler, watch: WatchPort): WatchPort => ({
  ...watch,
  remedyOf: (target, code) => watch.remedyOf?.(target, code) ?? sampler().remedyOf(target, code),
});

export function wireSampler(
  context: DaemonContext,
  drivers: Drivers,
  engine: EngineApi,
  { isAsleep }: Pick<SleepParts, 'isAsleep'>,
  isWatchActing: (target: string) => boolean,
): Sampler {
  const { machine, store, fleet, log } = context;
  const containers = fleetContainers(context, drivers.hosts, engine);
  const readProject = projectReader(store, containers);
  const sampler = new Sampler({
    ...machine,
    // The observer is no service, and has an incident of its own.
    engine: {
      ...engine,
      serving: () => engine.serving().filter(({ target }) => target !== OBSERVER_TARGET && !isAsleep(target)),
    },
    upkeepOn: (name) => drivers.hosts.on(name).upkeep,
    stateOf: async (plan) => (await readServicePlan(store, plan))?.state ?? null,
    providersOf: async (plan) =>
      (await readServicePlan(store, plan))?.graph?.dependencies.flatMap(({ provider }) => provider ?? []) ?? [],
    writeProbe: {
      settingsOf(target) {
        const binding = fleet.last.fleet.bindings.get(target)?.binding;
        if (binding === undefined || backupOfServer(binding) !== 'snapshot') return null;
        const options = binding.environment['SERVER_OPTIONS'];
        return {
          target,
          options: typeof options === 'string' ? options : '',
          memoryBytes: binding.limits.memory_bytes,
        };
      },
      async writesOf(digest) {
        const plan = await readServicePlan(store, digest);
        if (plan === null) return absent;
        const probed = serversOn(drivers.hosts, plan.machine).redisWrites(plan);
        return probed.catch((fault: unknown) => unknown(messageOf(fault)));
      },
    },
    bound: () => [...fleet.last.fleet.bindings.keys()],
    isInMaintenance: (target) => Boolean(drivers.routeSettings.maintenanceOf(target)),
    async restoreOf(target) {
      const running = (await engine.target(target))?.transaction?.kind;
      const record = await readRecord(store, 'target', target);
      const isRunning = running === 'restore' || (record !== null && isStoppedByRestore(record));
      return { isRunning, endedMs: record?.restoredAt?.wallMs ?? 0 };
    },
    isWatchActing,
    projects: {
      usage: (target) => containers.usage(target),
      look: (target, isSettled) =>
        readProject(target, isSettled).then((found) => found && { trouble: troubleOf(found) }),
    },
    machines: wireMachineMeters(context, drivers, engine),
    store: drivers.usage,
    onFault: (err) => log.warn({ err, part: 'usage' }, 'a service was not measured'),
  });
  engine.subscribe((event) => {
    if (event.event === 'outcome' && event.target !== OBSERVER_TARGET) sampler.deployed(event.target);
  });
  return sampler;
}
