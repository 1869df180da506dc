import type { StopAnswer } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import type { Cluster } from '../connection/cluster.ts';
import { LABEL } from '../names.ts';
import type { KubeLabels, KubePod } from '../objects.ts';
import { PRE_STOP_SECONDS } from '../pods/serving.ts';
import { hasEnded, isDeleted, isOnLostNode } from '../pods/status.ts';
import type { ClusterContext } from './context.ts';
import { SET_KINDS, type SetOwner } from './read.ts';

/** How long after a pod's grace period its kubelet may take to report the end. */
export const REPORT_MS = 5_000;

/** Deletes the fleet's sets, pods and Secrets that have these labels. Sets go first, or they would make new pods. */
export async function deleteAll(
  { api, fleet }: Cluster,
  labels: KubeLabels,
  graceSeconds?: number,
): Promise<Outcome<'deleted'>> {
  const selector = { ...labels, [LABEL.fleet]: fleet };
  for (const kind of [...SET_KINDS, 'pods', 'secrets'] as const) {
    const deleted = await api.delete(kind, selector, kind === 'pods' ? graceSeconds : undefined);
    if (!deleted.ok) return deleted;
  }
  return ok('deleted');
}

/** Ends every process of an activation. A pod whose kubelet does not confirm its end may still run (K4). */
export async function stopSet(context: ClusterContext, owner: SetOwner, graceMs: number): Promise<StopAnswer> {
  const { cluster, notes, options } = context;
  const { target, activation } = owner;
  const labels = { [LABEL.fleet]: cluster.fleet, [LABEL.activation]: activation };
  const livePods = (): KubePod[] => cluster.pods(target, activation).filter((pod) => !hasEnded(pod));
  const note = notes.of(activation);
  if (!note?.isSpent) await notes.add(activation, { isSpent: true });

  // A candidate that never passed its probe has no requests to finish, so it gets the shortest grace. A candidate with
  // a grant keeps the full grace, because it may be writing.
  const isIdle = note !== null && !note.hasPassed && note.epoch === undefined;
  const pause = livePods().some(({ spec }) => spec.containers.some((one) => 'lifecycle' in one)) ? PRE_STOP_SECONDS : 0;
  const graceSeconds = isIdle || graceMs === 0 ? 1 : pause + Math.ceil(graceMs / 1_000);
  const deleted = await deleteAll(cluster, labels, graceSeconds);

  // List the pods from the API server, because the cache may not have the newest pod yet.
  const listed = deleted.ok ? await cluster.api.list('pods', labels) : deleted;
  if (!listed.ok) return { kind: 'unknown', because: listed.refusal.reason };
  for (const pod of listed.value.items) await cluster.caughtUp('pods', pod);
  await cluster.shows(() => SET_KINDS.every((kind) => cluster.cached(kind).of(target, activation).every(isDeleted)));

  // Deleting the set may delete a pod before the shorter grace applies. The kubelet then waits out the whole pre-stop
  // pause, so allow for it.
  const reportMs = REPORT_MS + (graceSeconds < pause ? pause * 1_000 : 0);
  const isOverdue = ({ metadata }: KubePod): boolean =>
    Date.parse(metadata.deletionTimestamp ?? '') + reportMs < options.clock.wallMs();
  await cluster.until(
    () => livePods().every((pod) => isOnLostNode(pod) || isOverdue(pod)),
    graceSeconds * 1_000 + reportMs,
  );
  return livePods().length === 0 ? { kind: 'gone', proof: 'tree-empty', forced: false } : { kind: 'parent-gone' };
}
