import { type Code, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';
import { type RefusedCell, refusedCell } from '../combinations/cells.ts';
import { placesOfAgent, placesOfDrivers, placesOfPlan, type TargetPlace } from '../combinations/places.ts';
import { faultAt } from '../configuration/document.ts';
import type { ConfigFault } from '../configuration/fault.ts';
import { OWN_NODE } from '../model/graph.ts';
import type { Plan } from '../model/plan.ts';
import { type AnyPlan, isStaticPlan } from '../model/site.ts';
import type { PolicyDocument } from './policy.ts';

/** What a share is a part of. `none`: the candidate gets no traffic before its handover, and waits for an operator. */
export type ShareKind = 'clients' | 'connections' | 'reads' | 'none';

const REASONS: Partial<Record<TargetPlace, string>> = {
  region: 'it is a service of a region',
  replicas: 'it has several replicas',
};
const THIRD_PORT = 'with a range of two ports, its incumbent could not be restarted beside the candidate';

/** What a rollout can give this candidate beside that incumbent; `null`: beside whatever fits it. */
export function shareOf(plan: AnyPlan, incumbent: AnyPlan | null): Outcome<ShareKind> {
  return shareOn([], plan, incumbent);
}

function shareOn(machine: readonly TargetPlace[], plan: AnyPlan, incumbent: AnyPlan | null): Outcome<ShareKind> {
  const not = (code: Code, why: string, cell?: RefusedCell) =>
    refused(refusal(code, `${plan.target} cannot have stages: ${why}.`, cell && { remedy: cell.wayOut }));
  if (isStaticPlan(plan)) return not('rollout-unsupported', 'a static release changes for all clients in one flip');
  const { route, state } = plan;
  if (plan.rollout.strategy === 'stop-then-start') {
    return not('rollout-cannot-overlap', 'its strategy is stop-then-start, so two builds never run side by side');
  }
  if (route === null) return not('rollout-needs-route', 'it has no [route] whose traffic could be shared');
  const byProxy = refusedCell('rollout', placesOfDrivers(route.proxy?.driver));
  if (byProxy !== null) return not('route-cannot-share', `${route.proxy?.driver} carries its route`, byProxy);
  const cell = refusedCell('rollout', [...placesOfPlan(plan), ...machine]);
  if (cell !== null) return not('rollout-unsupported', REASONS[cell.place] ?? 'it is on another machine', cell);
  if (state !== null && !readsBeforeGrant(plan)) {
    return not(
      'rollout-one-writer',
      'it keeps state under a lease, and its candidate answers nothing before the grant',
    );
  }
  if (lacksPort(plan) || (incumbent !== null && lacksPort(incumbent))) {
    return not('rollout-unsupported', `${THIRD_PORT}; widen its [endpoint], and deploy once without stages`);
  }
  if (incumbent !== null && !isAlike(plan, incumbent)) return ok('none');
  if (state !== null) return ok('reads');
  return ok(route.protocol === 'tcp' ? 'connections' : 'clients');
}

/** A policy without stages suits any target. */
export function checkStages(plan: AnyPlan, bound: BindingDocument, named: PolicyDocument | null): ConfigFault[] {
  if (named?.policy.rollout === undefined) return [];
  const share = shareOn(bound.binding.node === OWN_NODE ? [] : placesOfAgent(), plan, null);
  if (share.ok) return [];
  const { code, reason, remedy } = share.refusal;
  const fault = faultAt(bound.document, ['policy'], code, reason.slice(0, -1), named.document.place(['rollout']));
  return [{ ...fault, remedy }];
}

/** A dead incumbent keeps its port until its restart is admitted, and a candidate keeps another for days (I9). */
function lacksPort(plan: AnyPlan): boolean {
  if (isStaticPlan(plan) || plan.rollout.strategy === 'stop-then-start') return false;
  const { endpoint } = plan.launch;
  return endpoint !== null && endpoint.toPort - endpoint.fromPort < 2;
}

const readsBeforeGrant = ({ health, route }: Plan): boolean =>
  health.kind === 'idunn' && health.readsBeforeGrant === true && route?.protocol === 'http';

/** Both answer on one route in one protocol, from the same state. */
function isAlike(plan: Plan, incumbent: AnyPlan): boolean {
  if (isStaticPlan(incumbent)) return false;
  const side = ({ route, state }: Plan): string =>
    JSON.stringify([
      [route?.name, route?.protocol, route?.serviceProtocol, route?.proxy, route?.proxyProtocol, route?.stripPrefix],
      [state?.root, state?.schema],
    ]);
  return side(plan) === side(incumbent);
}
