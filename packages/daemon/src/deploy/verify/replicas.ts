import type { TargetView } from '@idunn/authority';
import type { AuditCheck } from '@idunn/release';

/** Narrows a target's view to one replica. */
export function viewOfReplica(view: TargetView, replica: number): TargetView {
  if (view.replicas === undefined) return view;
  const others = new Set(view.incarnations.filter((one) => one.replica !== replica).map((one) => one.incarnation));
  const members = view.route?.members.filter(({ incarnation }) => !others.has(incarnation)) ?? [];
  const incarnations = view.incarnations.filter((one) => one.replica === replica);
  return { ...view, incarnations, route: view.route === null ? null : { ...view.route, members } };
}

/** Checks that the requested number of replicas is admitted, and that all run the same release. */
export function replicasCheck({ replicas, admitted: first }: TargetView): AuditCheck[] {
  if (replicas === undefined) return [];
  const wrong = replicas.each.flatMap(({ replica, admitted }) => {
    if (replica > replicas.wanted) return admitted === null ? [] : [`replica ${replica} is not wanted`];
    if (admitted === null) return [`replica ${replica} is missing`];
    return admitted.release === first?.release ? [] : [`replica ${replica} runs ${admitted.release}`];
  });
  const detail = wrong.join('; ') || `${replicas.wanted} deployed, all of one release`;
  return [{ check: 'replicas', verdict: wrong.length === 0 ? 'ok' : 'differs', detail }];
}
