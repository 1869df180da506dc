import { MachineSilent } from '@idunn/authority';
import { pause } from '@idunn/kernel';
import { runOnce } from '../jobs/run-once.ts';
import type { KubePod } from '../objects.ts';
import { hasEnded, isDeleted, isOnLostNode, lastEndOf, obstacleOf, reasonOf } from '../pods/status.ts';
import type { PodTemplate } from '../pods/template.ts';
import type { ClusterContext } from '../sets/context.ts';

/** How long the Pod may lack its image or a node. The kubelet repeats a failed pull after 10 s. */
const PATIENCE_MS = 20_000;
const RETRY_MS = 500;

export interface MigrationPod {
  readonly name: string;
  readonly template: PodTemplate;
  readonly timeoutMs: number;
}

/**
 * Runs one Pod to its end. Returns how it failed; `null` if it succeeded. It waits while the API server is silent,
 * because the migration goes on meanwhile (K4).
 */
export async function runMigrationPod(
  { cluster, options: { clock, timers } }: ClusterContext,
  { name, template, timeoutMs }: MigrationPod,
  signal: AbortSignal,
): Promise<string | null> {
  const untilMs = clock.monotonicMs() + timeoutMs;
  const leftMs = (): number => untilMs - clock.monotonicMs();
  const readPod = (): KubePod | undefined => cluster.cached('pods').get(name);
  const isOver = (pod = readPod()): boolean =>
    pod === undefined || lastEndOf(pod) !== undefined || hasEnded(pod) || isDeleted(pod) || isOnLostNode(pod);
  const isStuck = (pod = readPod()): boolean => pod !== undefined && !isOver(pod) && obstacleOf(pod) !== null;

  for (let isCreated = false; !signal.aborted && leftMs() > 0;) {
    try {
      const created = isCreated ? null : await runOnce(cluster, name, template);
      if (created?.ok === false) return `did not start: ${created.refusal.reason}`;
      isCreated = true;
      await cluster.until(() => isOver() || isStuck(), leftMs(), signal);
      if (isOver() || !(await cluster.until(() => !isStuck(), PATIENCE_MS, signal))) return faultOf(readPod());
    } catch (fault) {
      if (!(fault instanceof MachineSilent)) throw fault;
      await pause(timers, RETRY_MS, signal);
    }
  }
  return signal.aborted ? 'was withdrawn' : `was killed after ${timeoutMs} ms (its timeout_ms in the recipe)`;
}

/** A program may answer SIGTERM with exit code 0, so the exit of a deleted Pod does not count. */
function faultOf(pod: KubePod | undefined): string | null {
  if (pod === undefined || isDeleted(pod)) return 'lost its Pod, which was deleted or evicted';
  const end = lastEndOf(pod);
  if (end?.exitCode === 0 && pod.status?.reason === undefined) return null;
  return end?.reason === 'Error' ? `ended with exit code ${end.exitCode}` : `failed in its Pod: ${reasonOf(pod)}`;
}
