import { type Refusal, refusal } from '@idunn/kernel';
import { scaleOf } from '../../records/scale.ts';
import type { Admitted } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { isPast, nextLookMs, overdue } from '../steps/deadline.ts';
import { wait } from '../steps/decision.ts';
import { answerTo, type DeployEvidence, NOT_READ, planOf } from '../steps/evidence.ts';
import { repeat, type Steps } from '../steps/steps.ts';
import { describePods, readyIn } from './report.ts';

/**
 * `scaling` in a cluster: gives the set the recorded count, and waits for its pods. Returns `null` once they are ready,
 * or a refusal at the deadline.
 */
export function* scalePods(tx: TransactionRecord, e: DeployEvidence, admitted: Admitted): Steps<Refusal | null> {
  const { pods = NOT_READ } = e;
  const { count } = scaleOf(e.target);
  const set = pods.kind === 'seen' ? pods.value : null;
  if (set?.wanted === count && readyIn(set) >= count) return null;

  const plan = planOf(e, admitted.plan);
  const untilMs =
    tx.clock.startedAt.monotonicMs + tx.clock.pausedMs + plan.deadlines.startMs + plan.deadlines.warmingMs;
  const effect = { kind: 'scale', handle: admitted.handle, count } as const;
  const scaled = answerTo(e, effect)?.outcome;
  const found = set === null ? 'Its pods cannot be seen' : describePods(set, count);
  const reason = scaled?.ok === false ? scaled.refusal.reason : `${found}.`;
  if (isPast(e, untilMs)) {
    const remedy = `The cluster keeps trying. Remove the cause, or run idunn scale ${tx.target} with a lower number.`;
    return overdue(refusal('replica-failed', reason, { remedy }), plan, 'warmingMs');
  }
  const what = `the cluster: ${reason}`;
  if (set !== null && set.wanted !== count) yield repeat(e, effect, { what, untilMs });
  return yield wait(what, `idunn status ${tx.target} shows each pod`, { untilMs, wakeAtMs: nextLookMs(e) });
}
