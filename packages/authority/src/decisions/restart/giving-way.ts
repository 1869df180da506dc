import type { Plan } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { isPhase } from '../../model/phase-table.ts';
import type { Handover } from '../../records/handover.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { handoverContext } from '../handover/context.ts';
import { planFor, progressOf } from '../handover/progress.ts';
import { expiredBy } from '../operator/withdrawing.ts';
import { abortHandover } from '../recovery/abandon.ts';
import { abort } from '../recovery/failing.ts';
import { isLeftUnread, supersede } from '../recovery/supersede.ts';
import { isPast, spanEndMs } from '../steps/deadline.ts';
import { type Decision, earliest } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { decideBy } from '../steps/steps.ts';

/**
 * Ends a restart early if an operator expires it or a deployment asks for the target. Returns `null` if it continues.
 */
export function restartGivesWay(tx: TransactionRecord, e: DeployEvidence): Decision | null {
  const { state, withdrawal } = tx;
  const { awaitedBy } = e.target;
  if (state.phase === 'aborting' || state.phase === 'returning') return null;
  if ('launch' in state && awaitedBy !== null) return decideBy(abort(e, state, yielded(awaitedBy)));
  if (!('passage' in state)) return null;
  const h = handoverContext(tx, e, state, state.passage);
  if (isTorn(e, state.passage) && !isLeftUnread(h)) return null;
  if (withdrawal !== null) {
    return decideBy(abortHandover(e, state.passage.successor, expiredBy(withdrawal.actor, 'its switch'), 'expired'));
  }
  if (awaitedBy === null || isAboutToFinish(tx, e)) return null;
  return flagOverdue(tx, e, decideBy(supersede(h, yielded(awaitedBy), 'aborted')));
}

/**
 * True while a restart checks its route, until the time of its recorded phase is up. The check usually takes only a
 * moment. But it may never pass, and would then block every later command.
 */
function isAboutToFinish(tx: TransactionRecord, e: DeployEvidence): boolean {
  const { phase } = tx.state;
  const isCheckingRoute = e.answers['confirm'] !== undefined || e.marks.reached['route-observed'] !== undefined;
  return isCheckingRoute && isPhase(phase) && !isPast(e, spanEndMs(tx, phase, planIn(tx, e)));
}

const yielded = (to: string): Refusal =>
  refusal('restart-yielded', `It had not proven its route, and the deployment ${to} takes the service.`);

/**
 * A restart that overruns its phase's deadline opens an incident. Its process is the only running copy, so Idunn stops
 * it only if the binding sets a limit for silence.
 */
export function flagOverdue(tx: TransactionRecord, e: DeployEvidence, next: Decision): Decision {
  const { state } = tx;
  if (next.kind !== 'wait' || !isPhase(state.phase) || tx.clock.frozenSince !== null) return next;
  const plan = planIn(tx, e);
  const endMs = spanEndMs(tx, state.phase, plan);
  if (endMs === null || plan === null) return next;
  if (!isPast(e, endMs)) return { ...next, wakeAtMs: earliest([next.wakeAtMs, endMs]) };

  const { failedAfterMs } = plan.continuity;
  const failMs = failedAfterMs === null ? null : endMs + failedAfterMs;
  if (isPast(e, failMs)) {
    const tookMs = Math.round(e.now.monotonicMs - tx.clock.startedAt.monotonicMs);
    const why = refusal(
      'restart-overdue',
      `It was given up after ${tookMs} ms (continuity.failed_after_ms in the binding).`,
    );
    if ('launch' in state) return decideBy(abort(e, state, why));
    if ('passage' in state && state.passage !== null && !isTorn(e, state.passage)) {
      return decideBy(abortHandover(e, state.passage.successor, why));
    }
  }
  return { ...next, wakeAtMs: next.wakeAtMs ?? failMs, incident: next.incident ?? 'restart-overdue' };
}

function planIn({ state }: TransactionRecord, e: DeployEvidence): Plan | null {
  if ('passage' in state && state.passage !== null) return planFor(e, state.passage);
  return 'subject' in state && state.subject !== null ? planOf(e, state.subject.plan) : null;
}

/** A move across several stores must be finished first, because no other transaction can finish a partial move. */
function isTorn(e: DeployEvidence, handover: Handover): boolean {
  const { at } = progressOf(e, handover);
  return at === 'moving' || at === 'unreadable';
}
