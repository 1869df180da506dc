import { type AnyPlan, checkRoots, fleetOn, hostQuestions, rootFolders } from '@idunn/config';
import type { ReleaseServicePorts } from './ports.ts';

/** Commits are fetched before there is a plan, so their place follows the binding, once the machine allows that. */
export async function useSourceRoot(ports: ReleaseServicePorts, target: string): Promise<void> {
  const { roots, machine, host } = ports;
  const bound = ports.buildsOnly === true ? undefined : ports.fleet().bindings.get(target);
  if (roots === undefined || bound?.binding.node !== machine) return;
  const fleet = fleetOn(ports.fleet(), machine);
  const folder = rootFolders(fleet.id, bound.binding).source;
  if (folder === roots.current(target, 'source')) return;
  const faults = checkRoots(fleet, bound, await host.look(hostQuestions(fleet, bound)));
  if (faults.length === 0) await roots.use(target, 'source', folder);
}

export async function usePlannedRoots({ roots }: ReleaseServicePorts, plan: AnyPlan): Promise<void> {
  for (const kind of ['cache', 'output', 'release', 'runtime'] as const)
    await roots?.use(plan.target, kind, plan.roots?.[kind]);
}
