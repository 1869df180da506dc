import type { Digest } from '@idunn/kernel';
import { machineFor } from '../../ports/engine-ports.ts';
import { type EngineCore, readOn } from '../core.ts';
import type { ReleaseView } from './releases-api.ts';

/**
 * Adds to a revoked build's view the targets in whose cluster it may still run. Deleting a set may leave a pod on a
 * lost node, and no record names that pod (K4).
 */
export async function withLeftoverPods<T extends ReleaseView>(core: EngineCore, view: T): Promise<T> {
  if (view.state !== 'revoked') return view;
  const unseen = [...view.unseen];
  for (const target of new Set([view.sealedFor, ...view.uses.map((use) => use.target)])) {
    if (!core.machines?.of(target)?.evidence.isCluster || unseen.some((one) => one.target === target)) continue;
    const waitsOn = 'its cluster to confirm that every pod has ended; the build may still run there, without traffic';
    if (await mayRun(core, target, view.build)) unseen.push({ target, waitsOn, silent: true });
  }
  return { ...view, unseen };
}

async function mayRun(core: EngineCore, target: string, build: Digest): Promise<boolean> {
  const { workload } = machineFor(core.ports, target);
  const running = await readOn(core, target, () => workload.podOwners?.(target) ?? workload.running(target)).catch(
    () => null,
  );
  if (running?.kind !== 'seen') return true;
  for (const { activation } of running.value) {
    const issued = await core.journal.read('activation', activation);
    const incarnation = issued && (await core.library.incarnation(issued.value.incarnation));
    if (incarnation?.release.build === build) return true;
  }
  return false;
}
