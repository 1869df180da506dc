// Decides when an operator may withdraw a transaction with `idunn cancel` or `idunn expire`, and what follows.

import { type Refusal, refusal } from '@idunn/kernel';
import { isPhase, phaseRow } from '../../model/phase-table.ts';
import { isFurther } from '../../model/replica-name.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { abort } from '../recovery/failing.ts';
import type { Decision } from '../steps/decision.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { decideBy } from '../steps/steps.ts';

type Kind = NonNullable<TransactionRecord['withdrawal']>['kind'];

/**
 * Why a transaction cannot be cancelled or expired, or `null` if it can. The engine checks this in the compare-and-swap
 * that records the withdrawal, so the transaction cannot pass its fence in between.
 */
export function whyNotWithdrawn(tx: TransactionRecord, kind: Kind): Refusal | null {
  return kind === 'cancel' ? whyNotCancelled(tx) : whyNotExpired(tx);
}

function whyNotCancelled(tx: TransactionRecord): Refusal | null {
  const { phase } = tx.state;
  if (tx.ended || tx.withdrawal !== null || phase === 'aborting') {
    return refusal('nothing-to-cancel', `${tx.id} ${describeProgress(tx)}.`);
  }
  // A restart cannot be cancelled, because only a hold suspends restarts (I9). A move to another machine cannot either,
  // because it may be needed to stop a second writer.
  const endsReplica = tx.request.kind === 'remove' && isFurther(tx.target);
  if (tx.request.kind === 'continuity' || tx.request.kind === 'leave' || endsReplica) {
    return refusal('too-late-to-cancel', `${tx.id} is a ${tx.request.kind}, which cannot be cancelled.`);
  }
  if (phase === 'flipping') {
    const remedy = `Let it end, or give it up while it waits: idunn expire ${tx.id}`;
    return refusal('too-late-to-cancel', `${tx.id} has recorded its flip.`, { remedy });
  }
  return isBeforeFence(phase) || phase === 'sealing' || phase === 'scaling'
    ? null
    : refusal('too-late-to-cancel', `${tx.id} has begun its switch.`);
}

function whyNotExpired(tx: TransactionRecord): Refusal | null {
  const { state } = tx;
  const notExpirable = refusal('nothing-to-expire', `${tx.id} ${describeProgress(tx)}.`);
  if (tx.ended || tx.withdrawal !== null) return notExpirable;
  if ('stuck' in state && state.stuck !== null) return notExpirable;
  if (tx.request.kind === 'continuity' && 'launch' in state && state.phase !== 'aborting') return null;
  if (state.phase === 'flipping') return state.step === 'observed' ? notExpirable : null;
  const isInHandover = 'passage' in state && state.phase !== 'returning';
  return isInHandover || state.phase === 'warming' ? null : notExpirable;
}

const describeProgress = (tx: TransactionRecord): string =>
  tx.ended ? 'has ended' : tx.withdrawal === null ? `is in ${tx.state.phase}` : 'is withdrawn already';

/** Before the fence, `cancel` or `expire` aborts the transaction at once. */
export function decideWithdrawn(tx: TransactionRecord, e: DeployEvidence): Decision | null {
  const withdrawn = whyWithdrawn(tx);
  return withdrawn === null ? null : decideBy(abort(e, tx.state, withdrawn.why, withdrawn.outcome));
}

export function whyWithdrawn({ withdrawal, state }: TransactionRecord) {
  if (withdrawal === null || !isBeforeFence(state.phase)) return null;
  const { kind, actor } = withdrawal;
  if (kind === 'expire') return { why: expiredBy(actor, state.phase), outcome: 'expired' } as const;
  const why = refusal('cancelled-by-operator', `${actor} cancelled it.`);
  return { why, outcome: 'cancelled' } as const;
}

const isBeforeFence = (phase: string): boolean => phase === 'queued' || (isPhase(phase) && phaseRow(phase).cancellable);

export const expiredBy = (actor: string, phase: string): Refusal =>
  refusal('expired-by-operator', `${actor} ended it in ${phase}.`);

/** After the fence, an operator's `expire` counts as a missed deadline. */
export const isExpired = ({ withdrawal }: TransactionRecord): boolean => withdrawal?.kind === 'expire';
