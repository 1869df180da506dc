import type { Handover } from '../../records/handover.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { isRestarting } from '../candidate/intent.ts';
import { incumbentsOf, untakeable } from '../checks/lease-check.ts';
import { agreedPosition } from '../checks/rows.ts';
import { nextLookMs } from '../steps/deadline.ts';
import { type Decision, selfEndingWait } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { beginReturn, leaseStaysPut, whyBarred } from './abandon.ts';

/**
 * Handles a row that names an aborted candidate although no intent exists. Either the candidate wrote the row itself,
 * or the records were restored from a backup. The incumbent could never write again, so Idunn rolls back once the
 * candidate is gone. Returns `null` in any other case.
 */
export function fencedAfterAll(tx: TransactionRecord, e: DeployEvidence, state: StateOf<'aborting'>): Decision | null {
  const { subject, launch, gone } = state;
  if (!gone || subject === null || launch === null || tx.request.kind === 'continuity') return null;
  const position = agreedPosition(e.rows);
  if (position?.activation !== launch.id) return null;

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

  // If the lease has since moved to another location under a higher epoch, this row is only a leftover (I5, I7).
  const isLeftover = handover.predecessors.some(
    (replica) => !leaseStaysPut(e, handover, replica) && (replica.epoch ?? 0) > position.epoch,
  );
  if (isLeftover || whyBarred(e, handover) !== null) return null;
  const busy = isRestarting(tx, e, true)
    ? `${e.target.restart}, a restart`
    : untakeable(tx, e, planOf(e, subject.plan));
  // The other transaction may itself wait for an operator.
  const remedy = `it ends by itself, unless idunn incidents ${tx.target} shows that it needs an operator`;
  if (busy !== null) return selfEndingWait(busy, remedy, { wakeAtMs: nextLookMs(e) });
  return beginReturn(e, handover, state.why, { takenBy: tx.id });
}
