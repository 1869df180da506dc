import { join } from 'node:path';
import {
  createEngine,
  createStops,
  type EngineApi,
  type FleetPorts,
  type FreezePort,
  type HomePort,
  type MachinePorts,
  makeStopDirectory,
  type PolicyPort,
  type RemovalPort,
  standingStops,
} from '@idunn/authority';
import { chooseObserver } from '@idunn/drivers';
import { createTrustJudge, uidOf } from '@idunn/release';
import type { Rehearsed } from '../apps/adopt/rehearsed.ts';
import { boundJobsPort, homelessJobsWarning } from '../apps/jobs/bound-jobs.ts';
import { rollbackWarning } from '../apps/variables/rolled-back.ts';
import { probeExternal } from '../deploy/graph/probe.ts';
import { revocationFiles } from '../deploy/revocations.ts';
import { machinePorts } from '../hosts/machines/engine-ports.ts';
import { withConnection } from '../monitoring/observer/self-connection.ts';
import { type DaemonContext, OBSERVER_TARGET, observerStore } from './context.ts';
import type { Drivers } from './drivers.ts';
import { fullDisk } from './full-disk.ts';

/** Creates the freeze and hold directories. A missing one counts as engaged. */
export async function wireStops(
  { machine, fleet, directories, log }: DaemonContext,
  unbound: () => Iterable<string>,
): Promise<FreezePort> {
  const { state } = directories;
  for (const kind of ['freezes', 'holds']) {
    const made = await makeStopDirectory(join(state, kind));
    // The daemon starts anyway. Deployments or restarts then wait with an incident.
    if (!made.ok) log.warn({ part: 'stops' }, made.refusal.reason);
  }
  const { uid, name: owner } = machine.user;
  const standing = standingStops({
    state,
    uid,
    uidOf,
    owner,
    targets: () => [OBSERVER_TARGET, ...fleet.last.targets, ...unbound()],
    stewards: () =>
      [...fleet.last.fleet.bindings].flatMap(
        ([
          target,
          {
            binding: { steward },
          },
        ]) => (steward === undefined ? [] : [{ target, steward }]),
      ),
  });
  return { ...createStops({ state, uid, uidOf }), ...standing };
}

/** Creates the engine, with the drivers as its ports. */
export async function wireEngine(
  context: DaemonContext,
  drivers: Drivers,
  rehearsed: Rehearsed,
  holdObserver: (activation: string) => void,
  ports: Pick<FleetPorts, 'freeze' | 'sleep' | 'watch' | 'possibleCause'>,
  home: HomePort,
  policies: PolicyPort,
  notifies: () => boolean,
  removal: RemovalPort,
): Promise<EngineApi> {
  const { machine, fleet, store } = context;
  const { clock, timers, ids } = machine;
  const { link, bootstrap } = drivers;
  const choose = chooseObserver({ observerTarget: OBSERVER_TARGET, link, bootstrap });
  const own = withConnection(choose(OBSERVER_TARGET), holdObserver);
  drivers.hosts.local.channel.subscribe((event) => {
    if (event.kind === 'presence') bootstrap.hear(event.presence);
  });
  const local: MachinePorts = {
    ...drivers.hosts.local,
    workload: rehearsed.over(drivers.hosts.local.workload),
    removal,
  };
  return createEngine(
    {
      clock,
      timers,
      ids,
      store,
      ...machinePorts(context, drivers, local),
      home,
      policies,
      trust: createTrustJudge(context.directories.releases, (target) => fleet.last.fleet.bindings.get(target)?.binding),
      revocations: revocationFiles(context.directories.releases, (text) => context.log.warn({ part: 'engine' }, text)),
      probe: probeExternal,
      async fullDisk() {
        const full = await fullDisk([...Object.values(context.directories), observerStore(context.directories)]);
        if (full !== null && (await fullDisk([context.directories.cache])) !== null)
          void drivers.hosts.local.release.freeCaches();
        return full;
      },
      ...ports,
      secrets: context.secrets.previous,
      isResuming: (target) => drivers.moves.isResuming(target),
      boundJobs: boundJobsPort(fleet),
      consents: (target) => fleet.last.fleet.bindings.get(target)?.binding.accept ?? [],
      async planWarning(plan, retained, hasPreviousSecrets) {
        const binding = fleet.last.fleet.bindings.get(plan.target)?.binding;
        const warnings = [
          retained !== undefined && (await rollbackWarning(context, plan, hasPreviousSecrets)),
          homelessJobsWarning(binding, plan),
        ];
        return warnings.filter(Boolean).join('\n') || null;
      },
      observerFor: (target) => (target === OBSERVER_TARGET ? own : choose(target)),
      links: {
        observer: link,
        router: drivers.hosts.local.router.link,
        attendant: drivers.hosts.local.attendant.link,
        'file-server': drivers.hosts.local.fileServer.link,
      },
    },
    {
      fleet: fleet.last.fleet.id,
      machine: machine.name,
      observerTarget: OBSERVER_TARGET,
      targets: () => [OBSERVER_TARGET].concat(fleet.last.targets.filter((target) => target !== OBSERVER_TARGET)),
      notifies,
      queueDepth: () => fleet.last.fleet.daemon.queueDepth,
      onFault: (fault, target) => context.log.error({ err: fault, target }, 'the engine hit an internal error'),
    },
  );
}
