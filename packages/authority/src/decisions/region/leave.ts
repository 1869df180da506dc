import { joinedNames } from '@idunn/config';
import type { Replica } from '../../records/replica.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { incumbentsOf } from '../checks/lease-check.ts';
import { agreedPosition } from '../checks/rows.ts';
import { checksLeaseRow } from '../checks/strategy.ts';
import { swapOf } from '../handover/fence.ts';
import { keepsUnchanged, mayHaveJoined } from '../handover/kept.ts';
import { FINISH_MS } from '../handover/route-hold.ts';
import { interruptedJobs } from '../jobs/interrupted.ts';
import { stopEverything } from '../operator/stop-everything.ts';
import { awaitRequests } from '../recovery/clearing.ts';
import { act, persist } from '../steps/decision.ts';
import { answerTo, can, type DeployEvidence, planOf } from '../steps/evidence.ts';
import { ask, bestEffort, type Steps } from '../steps/steps.ts';

/**
 * Stops a service that moves to another machine. Requests wait once the hold begins, so only the fencing steps follow
 * the hold. A program that its epoch fences gets its usual time to exit, and the move does not wait for the exit.
 */
export function* stopToLeave(tx: TransactionRecord, e: DeployEvidence, state: StateOf<'stopping'>): Steps {
  if (state.fenced === true) return yield* stopEverything(tx, e, 'drained');
  const replicas = incumbentsOf(e);
  const ended: boolean[] = [];
  for (const replica of replicas) ended.push(yield* stopJoined(e, replica));
  for (const replica of replicas) yield* closeRoute(tx, e, replica);
  const [replica, another] = replicas;
  const isOneProcess = replica !== undefined && another === undefined && !ended.includes(false);
  if (isOneProcess && (yield* fenceByEpoch(tx, e, replica))) yield persist({ ...state, fenced: true });
  yield* stopEverything(tx, e, 'in-the-cut');
}

/**
 * Stops companions and jobs while the main process still serves. No epoch fences them, so this returns whether they are
 * gone.
 */
function* stopJoined(e: DeployEvidence, { plan, document: { activation } }: Replica): Steps<boolean> {
  if (!mayHaveJoined(planOf(e, plan))) return true;
  const { launch, deadlines } = planOf(e, plan);
  const names = keepsUnchanged(planOf(e, plan)) ? interruptedJobs({}, e) : joinedNames(launch);
  const effect = { kind: 'stop-companions', activation, names, graceMs: deadlines.stopMs } as const;
  return (yield* bestEffort(e, effect, `the further processes of ${activation} to end`, 1)) !== null;
}

/**
 * Holds and empties the route, and then waits for its open requests. The hold comes first, because the router counts
 * requests only from then on. A route without a member holds requests while its service moves.
 */
function* closeRoute(tx: TransactionRecord, e: DeployEvidence, replica: Replica): Steps {
  const { route, drainMs } = planOf(e, replica.plan);
  if (route === null) return;
  const hold = { kind: 'hold-route', route: route.name, termMs: route.holdMs } as const;
  if (can(e).holdsRequests) yield* bestEffort(e, hold, 'the router to hold new requests', 1);
  const empty = { kind: 'empty-route', plan: replica.plan } as const;
  if ((yield* bestEffort(e, empty, 'the proxy to empty the route', 1)) === null) return;
  const { atMs: fromMs } = yield* ask(e, empty);
  yield* awaitRequests(tx, e, replica, { fromMs, withinMs: Math.min(drainMs, FINISH_MS) });
}

/** Tries once to revoke the lease. Returns whether all remaining processes of the target are now fenced (I1). */
function* fenceByEpoch(tx: TransactionRecord, e: DeployEvidence, replica: Replica): Steps<boolean> {
  const plan = planOf(e, replica.plan);
  const { activation } = replica.document;
  const row = agreedPosition(e.rows);
  const isAlone = e.others.kind === 'seen' && e.others.value.length === 0;
  if (row === null || !isAlone || !replica.echoed) return false;
  if (!checksLeaseRow(plan) || plan.state?.fence !== 'epoch-raised') return false;
  if (row.activation !== activation) return row.activation === null;

  const move = { from: row, to: { epoch: row.epoch + 1, activation: null } };
  const swap = { ...swapOf(replica, plan, move), release: null };
  if (answerTo(e, swap) !== undefined) return false;
  const termMs = plan.deadlines.relinquishMs;
  const request = { activation, requestId: tx.id, epoch: row.epoch, termMs, withinMs: Math.ceil(termMs / 2) };
  yield* bestEffort(e, { kind: 'relinquish', ...request }, `${activation} to finish its writes`, 1);
  return yield act(swap);
}
