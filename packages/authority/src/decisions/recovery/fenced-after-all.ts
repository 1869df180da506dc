import type { Handover } from '../../records/handover.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { isRestarting } from '../candidate/intent.ts';
import { incumbentsOf, untakeable } from '../checks/lease-at-hand.ts';
import { readRows } from '../checks/rows.ts';
import { leaseStaysPut, returning, whyBarred } from '../handover/handover.ts';
import { LOOK_AGAIN_MS } from '../steps/deadline.ts';
import { type Decision, wait } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';

/**
 * The row names a candidate that no intent of ours was to grant it: it wrote the row itself, or our records are older
 * than what was granted since. Once that is gone the lease goes back as after any fence, for the row says where it
 * stands: an incumbent would be refused by its own stores for ever. `null`: the row does not name it.
 */
export function fencedAfterAll(tx: TransactionRecord, e: DeployEvidence, state: StateOf<'aborting'>): Decision | null {
  const { subject, launch, gone } = state;
  if (!gone || subject === null || launch === null || tx.request.kind === 'continuity') return null;
  if (e.rows.kind !== 'seen') return null;
  const reading = readRows(e.rows.value, null);
  if (reading.kind !== 'uniform' || reading.position.activation !== launch.id) return null;
  const { position } = reading;
  const handover: Handover = {
    direction: 'forward',
    requestId: e.fresh.request,
    successor: { subject, launch },
    spent: [],
    relaunches: 0,
    predecessors: incumbentsOf(e),
    move: { from: position, to: position },
    origin: { epoch: 0, activation: null },
    echoed: [],
  };
  // In a place that the lease has left since the row names whom it named last: who holds it now is above that (I5, I7).
  const isLeft = handover.predecessors.some(
    (replica) => !leaseStaysPut(e, handover, replica) && (replica.epoch ?? 0) > position.epoch,
  );
  if (isLeft || whyBarred(e, handover) !== null) return null;
  const busy = isRestarting(tx, e, true)
    ? `${e.target.restart}, a restart`
    : untakeable(tx, e, planOf(e, subject.plan));
  // It may wait for a person itself: for whoever lives and stands in no record that was put back.
  const remedy = `it ends by itself, unless idunn incidents ${tx.target} shows what a person is waited for`;
  if (busy !== null) return wait(busy, remedy, { wakeAtMs: e.now.monotonicMs + LOOK_AGAIN_MS });
  return returning(e, handover, state.why, { takenBy: tx.id });
}
