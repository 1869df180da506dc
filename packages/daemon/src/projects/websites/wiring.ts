import type { EngineApi } from '@idunn/authority';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { fleetContainers } from '../containers.ts';
import { projectReader, wrongIndexesOf } from '../status.ts';
import { watchWebsites } from './incidents.ts';
import { observePorts, portChecks, redirectLoops } from './observe.ts';

const DOCTOR_MS = 10_000;

export function wireWebsites(context: DaemonContext, { hosts }: Drivers, engine: EngineApi) {
  const deps = { store: context.store, containers: fleetContainers(context, hosts, engine) };
  const isProject = (target: string) => context.fleet.last.fleet.bindings.get(target)?.binding.compose !== undefined;
  const serving = (): readonly string[] => engine.serving().flatMap(({ target }) => (isProject(target) ? target : []));
  const checks = new Map([
    [
      'protection-dropped',
      (target: string, signal: AbortSignal) => hosts.local.release.droppedProtections(target, signal),
    ],
    ['redirect-loop', (target: string, signal: AbortSignal) => redirectLoops(deps, target, signal)],
    ['indexes-wrong', (target: string) => wrongIndexesOf(projectReader(deps.store, deps.containers), target)],
  ] as const);
  return {
    ...watchWebsites({ engine, serving, checks, timers: context.machine.timers }),
    observePorts: (target: string, signal: AbortSignal) => observePorts(deps, target, signal),
    doctor: () => portChecks(deps, serving(), AbortSignal.timeout(DOCTOR_MS)),
  };
}
