import type { Replica } from '../../records/replica.ts';
import { scaleOf } from '../../records/scale.ts';
import { memberOf, routeNames } from '../checks/member.ts';
import { isFencedByServer } from '../checks/strategy.ts';
import { podsFor } from '../replicas/count.ts';
import { restartReplica } from '../restart/restart-replica.ts';
import { type ContinuityEvidence, lookAt, type Rest, type RestartSteps, rest } from '../restart/restart-steps.ts';
import { nextLookMs } from '../steps/deadline.ts';
import { act, earliest } from '../steps/decision.ts';
import { effectKey } from '../steps/effect-keys.ts';
import type { Effect } from '../steps/effects.ts';
import { can, NOT_READ } from '../steps/evidence.ts';
import { retryAtMs } from '../steps/steps.ts';
import { describePods, readyIn } from './report.ts';

/** How long pods may be missing before Idunn reports it. A cluster usually replaces a pod within seconds. */
export const PODS_MISSING_MS = 30_000;

/** The cluster keeps a set's pods running (K3). Idunn keeps their number and route, and reports missing ones. */
export function* keepPods(e: ContinuityEvidence, replica: Replica): RestartSteps<Rest> {
  if (!can(e).runsPods) return rest();
  const { pods = NOT_READ } = e;
  if (pods === NOT_READ) yield { kind: 'look', at: 'pods' };
  if (pods.kind !== 'seen') {
    const detail = `its pods cannot be seen${pods.kind === 'unknown' ? `: ${pods.because}` : ''}`;
    return rest({ concerns: [{ code: 'admitted-unjudged', detail }], wakeAtMs: nextLookMs(e) });
  }
  const podSet = pods.value;
  // A pod on a lost node may still run. A restart fences it: the new activation gets new database roles, and its
  // handover locks the old roles (K5).
  if (podSet.lost !== undefined && isFencedByServer(e.plan)) {
    yield restartReplica(e, replica, 'node-lost', `has a pod on ${podSet.lost}, which does not answer`);
  }
  // `idunn scale` does its own work, and reports its own result.
  if (e.firstInQueue?.state.phase === 'scaling') return rest();

  const count = e.target.stranded === null ? podsFor(e.plan, scaleOf(e.target)) : podSet.wanted;
  const scaledMs = podSet.wanted === count ? null : yield* repair(e, { kind: 'scale', handle: replica.handle, count });
  const wakeAtMs = earliest([scaledMs, yield* keepRoute(e, replica)]);
  if (readyIn(podSet) >= count) return rest({ wakeAtMs });
  const { missingSinceMs = e.now.monotonicMs } = e;
  const dueMs = missingSinceMs + PODS_MISSING_MS;
  if (e.now.monotonicMs < dueMs) return rest({ missingSinceMs, wakeAtMs: earliest([wakeAtMs, dueMs]) });
  return rest({
    missingSinceMs,
    wakeAtMs,
    concerns: [{ code: 'replicas-missing', detail: describePods(podSet, count) }],
  });
}

/**
 * Points the Service at the replica again if it was deleted, or if a delayed write has selected an aborted candidate. A
 * Service that somebody has edited is only reported.
 */
function* keepRoute(e: ContinuityEvidence, replica: Replica): RestartSteps<number | null> {
  if (e.plan.route === null || e.firstInQueue !== null || e.target.stranded !== null) return null;
  yield* lookAt(e, 'route');
  if (routeNames(e.route, replica.document.activation) || (e.route.kind === 'seen' && e.route.value.amiss)) return null;
  return yield* repair(e, { kind: 'restore-route', plan: replica.plan, member: memberOf(replica, replica.document) });
}

/** Undoes a change that did not come from a command, unless a hold is engaged. Returns when to look again. */
function* repair(e: ContinuityEvidence, effect: Effect): RestartSteps<number> {
  yield* lookAt(e, 'hold');
  if (e.hold.kind !== 'absent') return nextLookMs(e);
  const answered = e.answers[effectKey(effect)];
  return answered !== undefined && e.now.monotonicMs < retryAtMs(answered) ? retryAtMs(answered) : yield act(effect);
}
