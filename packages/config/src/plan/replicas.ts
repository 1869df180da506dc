import { type Outcome, ok } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';
import { refusedCell } from '../combinations/cells.ts';
import { FEATURES } from '../combinations/features.ts';
import { placesOfPlan, type TargetPlace } from '../combinations/places.ts';
import { faultAt } from '../document/document.ts';
import { refusedFaults } from '../document/fault.ts';
import { REPLICA_LIMIT } from '../document/limits.ts';
import { hasOwnUser } from '../model/own-user.ts';
import type { Plan } from '../model/plan.ts';
import { serverStoreOf, traitsOf } from '../traits.ts';
import { podContractOf } from './managers/kubernetes.ts';
import { lacksSharedWriters } from './shared-writers.ts';

/** The observer accepts 16 connections per user, and a candidate needs one of them. */
const REPLICAS_OF_ONE_USER = 15;

const reasonAt = (place: TargetPlace): string =>
  place === 'region'
    ? 'a service of a region has one replica'
    : 'only the built-in router spreads requests over replicas';

/** Checks the number of replicas and adds it to the plan. The field is omitted for one replica, to keep the digest. */
export function withReplicas(
  { binding, document }: BindingDocument,
  plan: Plan,
  replicas: number = binding.replicas,
): Outcome<Plan> {
  const why = whyNotReplicated(plan, replicas);
  if (why === null) return ok(replicas === 1 ? plan : { ...plan, replicas });
  const fault = faultAt(document, ['replicas'], 'replicas-unsupported', `replicas: ${why}`);
  const cell = refusedCell('replicas', placesOfPlan(plan));
  return refusedFaults([cell !== null && why === reasonAt(cell.place) ? { ...fault, remedy: cell.wayOut } : fault]);
}

/** Why a plan cannot run as `count` replicas; `null` if it can. */
export function whyNotReplicated(plan: Plan, count: number): string | null {
  const { state, launch, rollout } = plan;
  if (count === 1) return null;
  if (count > REPLICA_LIMIT) return `a service has at most ${REPLICA_LIMIT} replicas`;
  // Each of its processes has its own number, and reading the project has checked each.
  if (traitsOf(state).keepsUnchanged) return null;
  const server = serverStoreOf(state)?.kind;
  const byStore = server && refusedCell(server, ['replicas']);
  if (byStore) return `only one process may use ${FEATURES[byStore.feature]}`;
  if (lacksSharedWriters(plan)) {
    return 'the files beside its database need a deployment with shared_writers = true in [state] of the binding';
  }

  const { allowsManyWriters, sharesFiles, hasServer } = traitsOf(state);
  if (state !== null && state.fence !== 'sessions-ended' && !allowsManyWriters) {
    if (sharesFiles) return 'shared_writers allows replicas only for files beside PostgreSQL, and not for SQLite';
    const what = hasServer ? 'files beside its database' : '[state]';
    return `it has ${what}, which only one process may write`;
  }
  if (rollout.strategy === 'stop-then-start') return 'its rollout is stop-then-start, so two never run side by side';
  if (state !== null && !allowsManyWriters) return 'its PostgreSQL store needs overlap = true in [state] for that';

  const cell = refusedCell('replicas', placesOfPlan(plan));
  if (cell !== null) return reasonAt(cell.place);
  if (hasOwnUser(launch) && plan.health.kind === 'idunn' && count > REPLICAS_OF_ONE_USER) {
    const user = launch.identity === undefined ? 'dynamic users' : 'workload.user';
    return `a program that embeds Idunn has at most ${REPLICAS_OF_ONE_USER} replicas under ${user}`;
  }

  if (launch.endpoint === null || podContractOf(launch) !== null) return null;
  const { fromPort, toPort } = launch.endpoint;
  const ports = toPort - fromPort + 1;
  // Each replica reserves a second port for its next start.
  return ports < 2 * count ? `${count} replicas need ${2 * count} ports, and [endpoint] has ${ports}` : null;
}
