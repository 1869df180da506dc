// Decides when an operator may withdraw a transaction with `idunn cancel` or `idunn expire`, and what follows.

import { type Refusal, refusal } from '@idunn/kernel';
import { isPhase, phaseRow } from '../../model/phase-table.ts';
import { isFurther } from '../../model/replica-name.ts';
import { movesFrom } from '../../records/migration.ts';
import { lastServed, type TargetRecord } from '../../records/target.ts';
import { isShared, type TransactionRecord } from '../../records/transaction.ts';
import { abort } from '../recovery/failing.ts';
import type { Decision } from '../steps/decision.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { decideBy } from '../steps/steps.ts';

type Kind = NonNullable<TransactionRecord['withdrawal']>['kind'];

/**
 * Why a transaction cannot be cancelled or expired, or `null` if it can. The engine checks this in the compare-and-swap
 * that records the withdrawal, so the transaction cannot pass its fence in between. Without `target`, the fence
 * ends every cancellation.
 */
export function whyNotWithdrawn(tx: TransactionRecord, kind: Kind, target?: TargetRecord): Refusal | null {
  return kind === 'cancel' ? whyNotCancelled(tx, target) : whyNotExpired(tx);
}

function whyNotCancelled(tx: TransactionRecord, target: TargetRecord | undefined): Refusal | null {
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
  if (isBeforeFence(phase) || phase === 'sealing' || phase === 'scaling') return null;
  const isExpirable = whyNotExpired(tx) === null;
  if (isExpirable && target !== undefined && isFirstStart(tx, target)) return null;
  const advice = isExpirable ? { remedy: `Let it end, or make it fail now: idunn expire ${tx.id}` } : {};
  return refusal('too-late-to-cancel', `${tx.id} has begun its switch.`, advice);
}

/**
 * True if the handover has no old version to stop, and no change of schema to interrupt. Ending it then needs no
 * operator. A take-over has an old version outside Idunn.
 */
function isFirstStart(tx: TransactionRecord, target: TargetRecord): boolean {
  const { migration } = tx;
  const isPlain =
    migration === undefined || (migration.reversible && migration.from === migration.to && !movesFrom(migration));
  return tx.request.kind === 'up' && isPlain && hasNoPredecessor(tx) && lastServed(target) === null;
}

const hasNoPredecessor = ({ state }: TransactionRecord): boolean =>
  'passage' in state && state.passage?.predecessors.length === 0;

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

export function whyWithdrawn(tx: TransactionRecord) {
  const { withdrawal, state } = tx;
  if (withdrawal === null || !isBeforeFence(state.phase)) return null;
  const why = whyCancelled(tx);
  if (why === null) return { why: expiredBy(withdrawal.actor, state.phase), outcome: 'expired' } as const;
  return { why, outcome: 'cancelled' } as const;
}

/** The actor that cancels a frozen command or a rollout, so that its service can leave a drained machine. */
export const DRAIN_ACTOR = 'drain';

export function cancelledBy(actor: string): Refusal {
  if (actor !== DRAIN_ACTOR) return refusal('cancelled-by-operator', `${actor} cancelled it.`);
  return refusal('cancelled-by-operator', 'It waited for a freeze, and the drain of its machine cancelled it.', {
    remedy: 'The service moves with the version that serves. Clear the freeze, and repeat the command.',
  });
}

export function whyCancelled(tx: TransactionRecord): Refusal | null {
  const { withdrawal } = tx;
  if (withdrawal?.kind !== 'cancel') return null;
  if (withdrawal.actor !== DRAIN_ACTOR || !isShared(tx)) return cancelledBy(withdrawal.actor);
  const reason = `The drain of its machine aborted the ${tx.isSplit ? 'split' : 'rollout'}.`;
  const remedy = 'The service moves with the old version. Then repeat the command.';
  return refusal('cancelled-by-operator', reason, { remedy });
}

const isBeforeFence = (phase: string): boolean => phase === 'queued' || (isPhase(phase) && phaseRow(phase).cancellable);

export const expiredBy = (actor: string, phase: string): Refusal =>
  refusal('expired-by-operator', `${actor} ended it in ${phase}.`);

/** After the fence, an operator's `expire` counts as a missed deadline. So does the `cancel` of a first start. */
export const isExpired = (tx: TransactionRecord): boolean =>
  tx.withdrawal !== null && (tx.withdrawal.kind === 'expire' || hasNoPredecessor(tx));
