import { furtherUpTo, isFurther, replicaIn, replicaName, targetOf } from '../../model/replica-name.ts';
import type { ReplicaCount } from '../../records/scale.ts';
import type { Incident, ReplicaView, TargetView } from '../api.ts';

/** Merges the views of all replicas into the view of the whole target. */
export async function withReplicas(
  first: TargetView,
  { count, bound, highest }: ReplicaCount,
  viewOf: (name: string) => Promise<TargetView>,
): Promise<TargetView> {
  if (highest === 1 && bound === 1) return first;
  const further = await Promise.all(furtherUpTo(highest).map((one) => viewOf(replicaName(first.target, one))));
  const all = [first, ...further];
  const absent = all.flatMap(({ route }) => route?.absent ?? []);
  const members = all.flatMap(({ route }) => route?.members ?? []);
  // Report an unreadable route, freeze or hold only once.
  const isNew = (incident: Incident): boolean => !first.incidents.some(({ detail }) => detail === incident.detail);
  return {
    ...first,
    incarnations: all.flatMap(({ incarnations }, index) => incarnations.map((one) => ({ ...one, replica: index + 1 }))),
    route: first.route === null ? null : { ...first.route, members, ...(absent.length === 0 ? {} : { absent }) },
    replicas: { wanted: count, bound, each: all.map((view) => replicaView(view, first.route !== null)) },
    incidents: [...first.incidents, ...further.flatMap(({ incidents }) => incidents.filter(isNew).map(underTarget))],
  };
}

/** A replica is `serving` only if it is observed running, Ready and in the route (I4). */
function replicaView(
  { target, admitted, incarnations, route, transaction, continuity }: TargetView,
  isRouted: boolean,
): ReplicaView {
  const current = incarnations.find(({ role }) => role === 'admitted');
  const isReady = current?.present?.fresh === true && current.present.state === 'active' && current.ready !== null;
  const isMember =
    !isRouted || route?.members.some(({ incarnation }) => incarnation === admitted?.incarnation) === true;
  const state = admitted === null ? 'missing' : isReady && isMember ? 'serving' : 'unproven';
  return { replica: replicaIn(target), state, admitted, phase: transaction?.phase ?? null, continuity };
}

/** Reports a further replica's incident under its target's name, with the replica's number in the detail. */
export const underTarget = <T extends Incident>(incident: T): T =>
  isFurther(incident.subject)
    ? {
        ...incident,
        subject: targetOf(incident.subject),
        detail: `replica ${replicaIn(incident.subject)}: ${incident.detail}`,
      }
    : incident;
