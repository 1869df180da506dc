import { isMove } from '../../records/move.ts';
import { lastServed, onDuty, sleepingArrivalOf } from '../../records/target.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { incumbentsOf } from '../checks/lease-check.ts';
import { swapOf } from '../handover/fence.ts';
import { startArrival } from '../region/arrive.ts';
import { stopToLeave } from '../region/leave.ts';
import { endReplicasAbove } from '../replicas/scaling.ts';
import { isForcedStop } from '../revocation/forced-stop.ts';
import { conclude, type Decision, enter, persist, resultAbout } from '../steps/decision.ts';
import { answerTo, type DeployEvidence, planOf } from '../steps/evidence.ts';
import { BEST_EFFORT_ATTEMPTS, bestEffort, repeat, type Steps } from '../steps/steps.ts';
import { replaceState } from './restore-state.ts';
import { stopEverything } from './stop-everything.ts';
import { retireReplicas, takenDown } from './taken-down.ts';

/**
 * Decides the phase `stopping`. It first stops every process and records that they are gone. Only then does it delete
 * what Idunn would need to find the processes again (I6).
 */
export function* decideStopping(tx: TransactionRecord, e: DeployEvidence, state: StateOf<'stopping'>): Steps<Decision> {
  if (!state.gone) {
    if (tx.request.kind !== 'leave') {
      // A revoked build must not serve while the other replicas drain.
      if (isForcedStop(tx)) yield* stopEverything(tx, e);
      yield* endReplicasAbove(tx, e, 1);
      yield* stopEverything(tx, e);
      return persist({ ...state, gone: true });
    }
    // The further replicas go while the first still serves, so that they add nothing to the pause.
    yield* endReplicasAbove(tx, e, 1);
    yield* stopToLeave(tx, e, state);
    if (state.fenced !== true) yield* revokeLease(e);
    // Once this is recorded, the region continues the move while this transaction cleans up.
    return persist({ ...state, gone: true, fenced: true });
  }

  if (tx.request.kind === 'restore') return yield* replaceState(tx, e, state, tx.request.file);
  // Leave the lease row alone after a leave's fence or before an arrival: the data may belong to another home.
  if (tx.request.kind !== 'arrive' && state.fenced !== true) yield* revokeLease(e);
  yield* retireReplicas(e);
  if (tx.request.kind === 'down') yield* closeState(e);
  return stayDown(tx, e, state);
}

/**
 * Decides the phase `stopping` on a destroyed machine. No process is left, so it only withdraws the observer's entries.
 */
export function* decideStoppedUnseen(
  tx: TransactionRecord,
  e: DeployEvidence,
  state: StateOf<'stopping'>,
): Steps<Decision> {
  for (const { incarnation } of incumbentsOf(e)) {
    yield* bestEffort(e, { kind: 'withdraw-expected', incarnation }, 'the observer to forget the version');
  }
  return stayDown(tx, e, state);
}

/**
 * Clears the holder from the lease row, unless the row names an unknown activation (I1). The holder is gone and the
 * next handover moves the row anyway, so a locked or unreadable store does not block the stop.
 */
function* revokeLease(e: DeployEvidence): Steps {
  const last = lastServed(e.target);
  const row = e.rows.kind === 'seen' ? Object.values(e.rows.value).find((one) => one.activation !== null) : undefined;
  if (last === null || row === undefined) return;
  const { epoch, activation } = row;
  const isReplica = incumbentsOf(e).some(({ document }) => document.activation === activation);
  // A holder that is not a replica is cleared only if Idunn issued its activation and its process is absent.
  if (!isReplica && !(e.holder.issued && e.holder.found.kind === 'absent')) return;

  const move = { from: { epoch, activation }, to: { epoch: epoch + 1, activation: null } };
  const effect = { ...swapOf(last, planOf(e, last.plan), move), release: null, stateSchema: row.stateSchema };
  if ((answerTo(e, effect)?.attempts ?? 0) >= BEST_EFFORT_ATTEMPTS) return;
  yield repeat(e, effect, { what: 'the lease row to name nobody', untilMs: null });
}

/**
 * Closes Idunn's own connection to the state. Once `down` has answered, the operator may replace the database, and a
 * connection that closed later would write its WAL into the new file. Other lease revocations keep the connection open,
 * because a candidate that runs as its own user cannot create the WAL.
 */
function* closeState(e: DeployEvidence): Steps {
  const last = lastServed(e.target);
  if (last === null || e.rows.kind !== 'seen') return;
  yield* bestEffort(e, { kind: 'close-state', plan: last.plan }, 'the state to be closed');
}

/** Records the target as down. It then has no current replica, so nothing restarts it, even after a reboot. */
function stayDown(tx: TransactionRecord, e: DeployEvidence, state: StateOf<'stopping'>): Decision {
  const last = lastServed(e.target);
  const isRegionMove = isMove(tx.request);
  const earlierDown = onDuty(e.target) === null ? e.target.down : undefined;
  // An operator's `down` overwrites a recorded leave. A leave never overwrites an operator's `down`.
  const wasStopped = earlierDown !== undefined && (isRegionMove || earlierDown.left !== true);
  // A service that has arrived asleep stays so until its wake has succeeded.
  const wasDown = sleepingArrivalOf(e.target) === null ? wasStopped : tx.request.kind === 'arrive';
  const changes = wasDown ? {} : takenDown(tx, e);
  if (tx.request.kind === 'arrive') return startArrival(tx, e, tx.request, changes);
  if (tx.request.kind === 'remove') return enter({ phase: 'removing', cleared: false }, changes);
  // A service that has left never runs on this machine's data again, so its unfinished migration is cleared (R10).
  const ended = { ...changes, ...(isRegionMove && { cut: null }) };
  return conclude(state, wasDown ? 'unchanged' : 'done', resultAbout(last, null), ended);
}
