import type { Evidence, Refusal } from '@idunn/kernel';
import type { PodSetReport } from '../../ports/pod-port.ts';

/** Limits the length of the cluster's reasons, because they are stored in records. */
const REASONS_LIMIT = 600;

export const readyIn = ({ pods }: PodSetReport): number => pods.filter(({ ready }) => ready).length;

/** Such as `4 of 6 pods are ready: 0/3 nodes are available`. */
export function describePods(set: PodSetReport, wanted: number = set.wanted): string {
  const lost = set.lost && `the node ${set.lost} does not answer`;
  const all = [lost, set.reason, ...set.pods.map(({ ready, reason }) => (ready ? null : reason))];
  const reasons = [...new Set(all.flatMap((one) => (one ? one.replace(/\.$/, '') : [])))].join('; ');
  const why = reasons === '' ? '' : `: ${reasons.slice(0, REASONS_LIMIT).toWellFormed()}`;
  return `${readyIn(set)} of ${wanted} pods are ready${why}`;
}

/** Adds what the cluster says about the pods that are not ready, unless the refusal has that from their presence. */
export function withPods(why: Refusal, set: Evidence<PodSetReport> | undefined): Refusal {
  if (set?.kind !== 'seen' || readyIn(set.value) >= set.value.wanted || why.code === 'candidate-failed') return why;
  return { ...why, reason: `${why.reason} ${describePods(set.value)}.` };
}
