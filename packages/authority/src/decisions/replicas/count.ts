import { type Plan, whyNotReplicated } from '@idunn/config';
import type { LaunchRequest } from '../../ports/workload-port.ts';
import { type ReplicaCount, scaleOf } from '../../records/scale.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { keepsUnchanged } from '../handover/kept.ts';
import { type CommonEvidence, can } from '../steps/evidence.ts';

/** The record for `count` replicas. Pods have no records of their own, so a cluster's `highest` stays at one. */
export function withCount(e: CommonEvidence, count: number): ReplicaCount {
  const scale = scaleOf(e.target);
  return { ...scale, count, highest: can(e).runsPods ? scale.highest : Math.max(scale.highest, count) };
}

/**
 * The binding's replica count applies when a deployment finds that it has changed. Until then the count from `idunn
 * scale` applies. With `keepsUnchanged`, the plan says which processes each replica has, so its count always applies.
 */
export function scaleUnder({ request }: TransactionRecord, e: CommonEvidence, plan: Plan): ReplicaCount {
  const [scale, { replicas = 1 }] = [scaleOf(e.target), plan];
  const isNew = keepsUnchanged(plan) ? replicas !== scale.count : request.kind === 'up' && replicas !== scale.bound;
  return isNew ? { ...withCount(e, replicas), bound: replicas } : scale;
}

/**
 * The recorded count of pods, or 1 if this plan cannot have that many. The count may belong to another plan, if this
 * plan was admitted after it had been stranded (I1).
 */
export const podsFor = (plan: Plan, { count }: ReplicaCount): number =>
  whyNotReplicated(plan, count) === null ? count : 1;

export type SetSize = Pick<LaunchRequest, 'replicas' | 'leastReady'>;

/** The size of the set that a transaction starts. `undefined` on a machine. */
export function setSizeOf(tx: TransactionRecord, e: CommonEvidence, plan: Plan): SetSize | undefined {
  if (!can(e).runsPods) return undefined;
  const isReturn = tx.state.phase === 'returning';
  const replicas = podsFor(plan, isReturn ? scaleOf(e.target) : scaleUnder(tx, e, plan));
  // While nothing serves, one ready pod is enough, so a pod without room does not keep traffic from the rest (K3).
  const isDown = isReturn || (tx.request.kind === 'continuity' && tx.request.cause === 'died');
  return isDown ? { replicas, leastReady: 1 } : { replicas };
}
