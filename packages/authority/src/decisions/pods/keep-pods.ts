import type { Replica } from '../../records/replica.ts';
import { scaleOf } from '../../records/scale.ts';
import { isFencedByServer } from '../checks/strategy.ts';
import { podsFor } from '../replicas/count.ts';
import { restartReplica } from '../restart/restart-replica.ts';
import { type ContinuityEvidence, lookAt, type Rest, type RestartSteps, rest } from '../restart/restart-steps.ts';
import { nextLookMs } from '../steps/deadline.ts';
import { act, earliest } from '../steps/decision.ts';
import { answerTo, can, NOT_READ } from '../steps/evidence.ts';
import { retryAtMs } from '../steps/steps.ts';
import { describePods, readyIn } from './report.ts';

/** A cluster replaces a pod within seconds, which needs no operator. */
export const PODS_MISSING_MS = 30_000;

/** The cluster keeps a set's pods running (K3). Idunn keeps their number, and reports those that are missing. */
export function* keepPods(e: ContinuityEvidence, replica: Replica): RestartSteps<Rest> {
  if (!can(e).runsPods) return rest();
  const { pods = NOT_READ } = e;
  if (pods === NOT_READ) yield { kind: 'look', at: 'pods' };
  if (pods.kind !== 'seen') {
    const detail = `its pods cannot be seen${pods.kind === 'unknown' ? `: ${pods.because}` : ''}`;
    return rest({ concerns: [{ code: 'admitted-unjudged', detail }], wakeAtMs: nextLookMs(e) });
  }
  const set = pods.value;
  // The pod may still run. Only a new activation has other roles, and its handover locks the old ones (K5).
  if (set.lost !== undefined && isFencedByServer(e.plan)) {
    yield restartReplica(e, replica, 'node-lost', `has a pod on ${set.lost}, which does not answer`);
  }
  // `idunn scale` does its own work, and reports its own result.
  if (e.head?.state.phase === 'scaling') return rest();

  const count = e.target.stranded === null ? podsFor(e.plan, scaleOf(e.target)) : set.wanted;
  const wakeAtMs = set.wanted === count ? null : yield* restoreCount(e, replica, count);
  if (readyIn(set) >= count) return rest({ wakeAtMs });
  const { missingSinceMs = e.now.monotonicMs } = e;
  const dueMs = missingSinceMs + PODS_MISSING_MS;
  if (e.now.monotonicMs < dueMs) return rest({ missingSinceMs, wakeAtMs: earliest([wakeAtMs, dueMs]) });
  return rest({ missingSinceMs, wakeAtMs, concerns: [{ code: 'replicas-missing', detail: describePods(set, count) }] });
}

/** Undoes another party's change of the count, unless a hold is engaged. Returns when to look again. */
function* restoreCount(e: ContinuityEvidence, { handle }: Replica, count: number): RestartSteps<number> {
  yield* lookAt(e, 'hold');
  if (e.hold.kind !== 'absent') return nextLookMs(e);
  const effect = { kind: 'scale', handle, count } as const;
  const answered = answerTo(e, effect);
  return answered !== undefined && e.now.monotonicMs < retryAtMs(answered) ? retryAtMs(answered) : yield act(effect);
}
