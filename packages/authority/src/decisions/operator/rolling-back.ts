import { refusal } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { deployableOf } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { checkedPlan, planRecord } from '../candidate/preparing.ts';
import { passPermit } from '../checks/permit.ts';
import { withCandidate } from '../checks/retention.ts';
import { chooseRelease, whyStateMovedOn } from '../checks/rollback-choice.ts';
import { whyUnfit } from '../migration/cut.ts';
import { rehearsalOnly, stateIn } from '../migration/preparing.ts';
import { isPast, nextLookMs, plannedUntilMs } from '../steps/deadline.ts';
import { type Decision, enter, wait } from '../steps/decision.ts';
import { answerTo, type DeployEvidence } from '../steps/evidence.ts';
import { type FallibleSteps, fail, failOn } from '../steps/steps.ts';

/**
 * `idunn rollback`: checks a retained release and its plan (F13), and enters `sealed` with it. From there it is an
 * ordinary deployment, so the running process is compared with the seal (F19).
 */
export function* beginRollback(tx: TransactionRecord, e: DeployEvidence, to: string | null): FallibleSteps<Decision> {
  const chosen = chooseRelease(e.target, to, e.home, e.plans);
  if (!chosen.ok) return yield fail(chosen.refusal);
  const subject = deployableOf(chosen.value);
  yield* passPermit({ tx, e, subject }, 'deploy');

  const planRequest = { ref: null, retained: { plan: subject.plan, release: subject.release } };
  const untilMs = plannedUntilMs(tx, e);
  const whyUnreadable = e.rows.kind === 'unknown' ? `The lease rows cannot be read: ${e.rows.because}.` : null;
  const planOutcome = answerTo(e, { kind: 'plan', ...planRequest })?.outcome;
  if (
    whyUnreadable !== null &&
    planOutcome?.ok === true &&
    planOutcome.value.plan.state !== null &&
    isPast(e, untilMs)
  ) {
    yield fail(refusal('lease-row-unreadable', whyUnreadable));
  }
  const { plan } = yield* checkedPlan(tx, e, planRequest);
  // Only the rows show which schema the state has (I10).
  if (whyUnreadable !== null && plan.state !== null)
    yield wait(whyUnreadable, 'idunn doctor', { untilMs, wakeAtMs: nextLookMs(e) });
  yield* failOn(whyUnfit(e.target, plan, null));
  yield* failOn(whyStateMovedOn(e.target, chosen.value, plan, e.rows));

  const storedState = plan.state !== null && e.rows.kind === 'seen' ? stateIn(plan.state, e.rows.value) : null;
  // The domains or the password have changed since, so the same files are sealed under a new plan.
  if (plan.filesFrom === subject.release) {
    const { digest, extra } = planRecord(tx, plan);
    return enter({ phase: 'materialized', plan: digest }, { extra, ...rehearsalOnly(plan, storedState) });
  }
  const entered = [
    { phase: 'materialized', note: MARKS.notApplicable },
    { phase: 'sealed', note: `${MARKS.retained}commit ${subject.revision.slice(0, 12)}` },
  ] as const;
  const target = withCandidate(e.target, subject.release, plan);
  return enter(
    { phase: 'sealed', plan: subject.plan, subject },
    { entered, target, ...rehearsalOnly(plan, storedState) },
  );
}
