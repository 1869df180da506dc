import { podContractOf } from '@idunn/config';
import { recordedPlan } from '../../apps/removal/records.ts';
import type { DaemonContext } from '../../core/context.ts';
import { listRecords } from '../../core/records.ts';

export interface ClusterUse {
  /** The targets that may have pods. */
  readonly running: readonly string[];
  /** Where those pods are. */
  readonly namespace: string | undefined;
}

/** The clusters that the records of targets name. A machine with an agent always has a record of its own. */
export async function clusterUses({
  store,
  machine,
  machines,
}: Pick<DaemonContext, 'store' | 'machine' | 'machines'>): Promise<ReadonlyMap<string, ClusterUse>> {
  const uses = new Map<string, ClusterUse>();
  for (const [name, records] of Map.groupBy(await listRecords(store, 'target', null), (one) => one.machine)) {
    if (name === machine.name || machines.entry(name) !== null) continue;
    const running = records.flatMap(({ target, admitted, stranded, restart, draining }) =>
      (admitted ?? stranded ?? restart ?? draining[0]) === undefined ? [] : target,
    );
    const plan = running[0] === undefined ? null : await recordedPlan(store, running[0]);
    uses.set(name, { running, namespace: podContractOf(plan?.launch)?.namespace });
  }
  return uses;
}
