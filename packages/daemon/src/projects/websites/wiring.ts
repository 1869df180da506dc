import type { EngineApi } from '@idunn/authority';
import { ok } from '@idunn/kernel';
import { liveBypasses, livePlan } from '../../apps/routes/firewall.ts';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { watchProjects } from '../checks.ts';
import { fleetContainers } from '../containers.ts';
import { projectReader, wrongIndexesOf } from '../status.ts';
import { hiddenClients } from './hidden-clients.ts';
import { observePorts, portChecks, redirectLoops } from './observe.ts';

const DOCTOR_MS = 10_000;
const OLD_PROJECT_MS = 15_000;
const FIREWALL_MS = 300_000;

export function wireWebsites(context: DaemonContext, { hosts }: Drivers, engine: EngineApi) {
  const deps = { store: context.store, containers: fleetContainers(context, hosts, engine) };
  const composeOf = (target: string) => context.fleet.last.fleet.bindings.get(target)?.binding.compose;
  const serving = (): readonly string[] => engine.serving().flatMap(({ target }) => (composeOf(target) ? target : []));
  const checks = new Map([
    [
      'protection-dropped',
      (target: string, signal: AbortSignal) => hosts.local.release.droppedProtections(target, signal),
    ],
    ['redirect-loop', (target: string, signal: AbortSignal) => redirectLoops(deps, target, signal)],
    ['indexes-wrong', (target: string) => wrongIndexesOf(projectReader(deps.store, deps.containers), target)],
  ] as const);
  async function stopRestarted(target: string) {
    const from = composeOf(target)?.take_over;
    return from === undefined ? ok([]) : deps.containers.stopRestarted(target, from);
  }
  async function hiddenClientsOf(target: string) {
    const [binding, plan] = [context.fleet.last.fleet.bindings.get(target)?.binding, await livePlan(context, target)];
    return binding === undefined || plan === null ? ok([]) : hiddenClients(binding, hosts.on(plan.machine).traffic);
  }
  const common = { engine, projects: serving, timers: context.machine.timers };
  const watches = [
    watchProjects({ ...common, source: 'websites', checks }),
    watchProjects({
      ...common,
      source: 'take-over',
      checks: new Map([['old-containers-restarted', stopRestarted]]),
      everyMs: OLD_PROJECT_MS,
    }),
    watchProjects({
      ...common,
      source: 'firewall',
      checks: new Map([
        ['firewall-bypassed', (target) => liveBypasses(context, hosts, target)],
        ['clients-hidden', hiddenClientsOf],
      ]),
      everyMs: FIREWALL_MS,
    }),
  ];
  return {
    start(): void {
      for (const watch of watches) watch.start();
    },
    stop: async (): Promise<void> => void (await Promise.all(watches.map((watch) => watch.stop()))),
    observePorts: (target: string, signal: AbortSignal) => observePorts(deps, target, signal),
    doctor: () => portChecks(deps, serving(), AbortSignal.timeout(DOCTOR_MS)),
  };
}
