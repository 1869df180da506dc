// Decides whether a service can be rolled out in stages, and which traffic its candidate can then receive.
import { type Code, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';
import { refusedCell } from '../combinations/cells.ts';
import { placesOfDrivers } from '../combinations/places.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Plan } from '../model/plan.ts';
import { type AnyPlan, isStaticPlan } from '../model/site.ts';
import { websitesOf } from '../model/websites.ts';
import { podContractOf } from '../plan/managers/kubernetes.ts';
import { lacksSharedWriters } from '../plan/shared-writers.ts';
import { traitsOf } from '../traits.ts';
import type { PolicyDocument } from './policy.ts';

/**
 * The unit of traffic that a share divides. `none`: the candidate gets no traffic before its handover, and waits for an
 * operator.
 */
export type ShareKind = 'clients' | 'connections' | 'reads' | 'none';

/** The way out of a refused split, unless its cause has a better one. */
export const WITHOUT_SPLIT = 'Deploy it without --split. To try the new version on a copy first, use --look.';

/**
 * Which traffic a rollout can give this candidate while the incumbent runs as `replicas` processes. If `incumbent` is
 * `null`, only the candidate's own plan is checked. A split follows the same rules, and only words a refusal otherwise.
 */
export function shareOf(
  plan: AnyPlan,
  incumbent: AnyPlan | null,
  replicas = 1,
  wanted: 'stages' | 'a split' = 'stages',
): Outcome<ShareKind> {
  const isSplit = wanted === 'a split';
  const refuseStages = (code: Code, why: string, remedy = isSplit ? WITHOUT_SPLIT : undefined) =>
    refused(refusal(code, `${plan.target} cannot have ${wanted}: ${why}.`, remedy === undefined ? {} : { remedy }));
  if (isStaticPlan(plan))
    return refuseStages('rollout-unsupported', 'a static release changes for all clients in one flip');
  const { route, state } = plan;
  if (plan.rollout.strategy === 'stop-then-start') {
    return refuseStages(
      'rollout-cannot-overlap',
      'its strategy is stop-then-start, so two builds never run side by side',
    );
  }
  if (route === null) return refuseStages('rollout-needs-route', 'it has no [route] whose traffic could be shared');
  const proxyRefusal = refusedCell('rollout', placesOfDrivers(route.proxy?.driver));
  if (proxyRefusal !== null)
    return refuseStages('route-cannot-share', `${route.proxy?.driver} carries its route`, proxyRefusal.wayOut);

  if (lacksSharedWriters(plan)) {
    const remedy = 'If two versions may write them at once, set shared_writers = true in [state] of the binding.';
    return refuseStages(
      'rollout-one-writer',
      'only one version at a time may write the files beside its database',
      remedy,
    );
  }
  // With `keepsUnchanged`, the rehearsal of each deployment decides whether two versions may run at once (C1).
  const { allowsManyWriters, keepsUnchanged } = traitsOf(state);
  const hasOneWriter = state !== null && !allowsManyWriters && !keepsUnchanged;
  if (hasOneWriter && traitsOf(state).sharesFiles) {
    const why = 'shared_writers allows them only for files beside PostgreSQL, and not for SQLite';
    return refuseStages('rollout-one-writer', why, isSplit ? WITHOUT_SPLIT : 'Name a policy without [rollout].');
  }
  if (hasOneWriter && state.fence === 'sessions-ended') {
    const remedy = 'Set overlap = true in [state] of the binding.';
    return refuseStages('rollout-one-writer', 'only one build at a time may use its database', remedy);
  }
  if (hasOneWriter && !readsBeforeGrant(plan)) {
    return refuseStages(
      'rollout-one-writer',
      isSplit
        ? 'only one version at a time may use its data'
        : 'it keeps state under a lease, and its new version answers nothing before the grant',
    );
  }

  const maxReplicas = Math.max(replicas, plan.replicas ?? 1);
  if (lacksPort(plan, maxReplicas) || (incumbent !== null && lacksPort(incumbent, replicas))) {
    const range =
      maxReplicas === 1
        ? 'a range of two ports'
        : `fewer than ${2 * maxReplicas + 1} ports for ${maxReplicas} replicas`;
    const why = `with ${range}, its old version could not be restarted beside the new version`;
    return refuseStages('rollout-unsupported', `${why}; widen its [endpoint], and deploy once without stages`);
  }

  if (incumbent !== null && !isAlike(plan, incumbent)) return ok('none');
  if (keepsUnchanged && incumbent !== null && addsProtection(plan, incumbent)) return ok('none');
  if (hasOneWriter) return ok('reads');
  return ok(route.protocol === 'tcp' ? 'connections' : 'clients');
}

/** A policy without stages suits any target. */
export function checkStages(
  plan: AnyPlan,
  bound: BindingDocument,
  policyDocument: PolicyDocument | null,
): ConfigFault[] {
  if (policyDocument?.policy.rollout === undefined) return [];
  const share = shareOf(plan, null);
  if (share.ok) return [];
  const { code, reason, remedy } = share.refusal;
  const fault = faultAt(
    bound.document,
    ['policy'],
    code,
    reason.slice(0, -1),
    policyDocument.document.place(['rollout']),
  );
  return [{ ...fault, remedy }];
}

/**
 * Whether the endpoint's port range is too small for a rollout. Each replica needs a second port for its restart (I9),
 * and the candidate may occupy one more for days.
 */
function lacksPort(plan: AnyPlan, replicas: number): boolean {
  if (isStaticPlan(plan) || plan.rollout.strategy === 'stop-then-start') return false;
  if (traitsOf(plan.state).keepsUnchanged) return false;
  const { endpoint } = plan.launch;
  return endpoint !== null && podContractOf(plan.launch) === null && endpoint.toPort - endpoint.fromPort < 2 * replicas;
}

const readsBeforeGrant = ({ health, route }: Plan): boolean =>
  health.kind === 'idunn' && health.readsBeforeGrant === true && route?.protocol === 'http';

/** Whether both plans serve the same route and protocol, from the same state. */
function isAlike(plan: Plan, incumbent: AnyPlan): boolean {
  if (isStaticPlan(incumbent)) return false;
  const routeAndState = ({ route, state }: Plan): string =>
    JSON.stringify([
      [route?.name, route?.protocol, route?.serviceProtocol, route?.proxy, route?.proxyProtocol, route?.stripPrefix],
      [state?.root, state?.schema],
    ]);
  return routeAndState(plan) === routeAndState(incumbent);
}

/**
 * Whether the plan protects something that the incumbent's route serves openly. A candidate gets its share through that
 * route, so its new pages would be open until the handover.
 */
function addsProtection(plan: Plan, incumbent: AnyPlan): boolean {
  const served = websitesOf(incumbent.route);
  return websitesOf(plan.route).some(({ website, prefixes, password, login, allow }) => {
    const before = served.find((one) => one.website === website);
    // A new website gets no request before the handover, but another may serve its path.
    if (before === undefined && prefixes === undefined) return false;
    if (login !== undefined && before?.login?.open.every((path) => login.open.includes(path)) !== true) return true;
    return (
      (password !== undefined && before?.password === undefined) || (allow !== undefined && before?.allow === undefined)
    );
  });
}
