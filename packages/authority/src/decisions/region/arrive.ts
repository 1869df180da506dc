import { type Plan, traitsOf } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { isPhase, phaseRow } from '../../model/phase-table.ts';
import type { ArriveRequest } from '../../records/move.ts';
import type { Deployable } from '../../records/replica.ts';
import { type Admitted, onDuty } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { handoverContext } from '../handover/context.ts';
import { keepsUnchanged } from '../handover/kept.ts';
import { mayAbort } from '../handover/progress.ts';
import { comparesSchemas } from '../migration/choose.ts';
import { takeToStop } from '../operator/stop-everything.ts';
import { abandon } from '../recovery/abandon.ts';
import { giveUp } from '../recovery/failing.ts';
import { isPast } from '../steps/deadline.ts';
import { conclude, type Decision, earliest, enter, type Persist, resultAbout } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { attempt, bestEffort, decideBy, type FallibleSteps, fail, type Steps } from '../steps/steps.ts';
import { claimedSchemas, firstEpochOf, whyNotHome } from './home.ts';

/**
 * An arrival first confirms that every process of the target is gone, as `down` does. It then runs as a first
 * deployment of a sealed release. It has no incumbent, so a failure leaves nothing to restart.
 */
export function* beginArrival(tx: TransactionRecord, e: DeployEvidence, request: ArriveRequest): Steps<Decision> {
  const admitted = arrived(e, request);
  if (admitted !== null) return conclude(tx.state, 'unchanged', resultAbout(admitted, null));
  const stopping = yield* takeToStop(tx, e);
  const isEmpty = onDuty(e.target) === null && e.others.kind === 'seen' && e.others.value.length === 0;
  return isEmpty ? startArrival(tx, e, request) : stopping;
}

/** The replica that was admitted under this stamp in this boot, if it has not left since. */
function arrived(
  { target: { admitted, arrival }, home, now }: DeployEvidence,
  { stamp }: ArriveRequest,
): Admitted | null {
  const isOfStamp = home?.kind === 'here' || (arrival?.stamp === stamp && arrival.at.bootId === now.bootId);
  return isOfStamp && admitted?.runningSince.bootId === now.bootId ? admitted : null;
}

/**
 * Starts the arrival once nothing of the target runs. `stopped` holds the changes to record if something had to be
 * stopped.
 */
export function startArrival(
  tx: TransactionRecord,
  e: DeployEvidence,
  { subject, stamp, dataUntilMs, jobs }: ArriveRequest,
  stopped: Pick<Persist, 'target' | 'extra'> = {},
): Persist {
  const past = { ...(dataUntilMs !== undefined && { dataUntilMs }), ...(jobs && { jobs }) };
  const arrival = { transaction: tx.id, stamp, ...past, at: e.now };
  const target = { ...stopped.target, takenBy: null, arrival };
  return enter(
    { phase: 'expected-published', subject },
    { ...stopped, target, cut: null, note: `${MARKS.stamp}${stamp}` },
  );
}

/**
 * Takes over the lease rows without confirmation, because the claim proves that their holder no longer writes to this
 * data, or because their server locks it out (R2). Returns their epoch.
 */
export function* adoptState(
  { target }: TransactionRecord,
  e: DeployEvidence,
  { subject, stamp }: ArriveRequest,
  untilMs: number | null,
): FallibleSteps<number> {
  const plan = planOf(e, subject.plan);
  const { state } = plan;
  const { highestEpoch } = e.target;
  if (state === null) return highestEpoch;
  // A database server's lease row has seen every epoch already. It must get the first epoch of exactly this stamp, even
  // if the records know a later epoch.
  const epoch = Math.max(firstEpochOf(stamp), traitsOf(state).isFencedByLogin ? 0 : highestEpoch);
  const options = { what: 'the lease rows of the data that arrived', untilMs, failFast: true };
  // A build without migrations may have changed the schema by itself, before the claim could say so.
  const schema = claimedSchemas(e.home)?.current;
  const schemaOption =
    schema !== undefined && (state.accepts.includes(schema) || comparesSchemas(plan)) ? { schema } : {};
  const rows = Object.values(
    yield* attempt(e, { kind: 'adopt-lease', plan: subject.plan, epoch, ...schemaOption }, options),
  );
  const unaccepted = rows.find(({ stateSchema }) => !state.accepts.includes(stateSchema));
  if (unaccepted !== undefined) yield fail(movedOn(target, subject, unaccepted.stateSchema));
  return Math.max(epoch, highestEpoch, ...rows.map((row) => row.epoch));
}

/**
 * A service that is down moves without an arrival. Its first deployment under the new stamp takes over the rows if it
 * can. If it cannot, the handover reports what is wrong with them. A database server must be adopted, because the next
 * steps would accept whatever it holds, and create a missing database (I15).
 */
export function* adoptIfMoved(e: DeployEvidence, { plan }: Deployable, migratesFrom?: string): FallibleSteps<number> {
  const { home, others, target } = e;
  const { state } = planOf(e, plan);
  const epoch = home?.kind === 'here' ? firstEpochOf(home.stamp) : 0;
  const isEmpty = onDuty(target) === null && others.kind === 'seen' && others.value.length === 0;
  if (!isEmpty || epoch <= target.highestEpoch || state === null) return target.highestEpoch;
  const schema = migratesFrom ?? claimedSchemas(home)?.current;
  const effect = { kind: 'adopt-lease', plan, epoch, ...(schema !== undefined && { schema }) } as const;
  const what = 'the lease rows of the data that arrived';
  const rows = traitsOf(state).isFencedByLogin
    ? yield* attempt(e, effect, { what, untilMs: null, failFast: true })
    : yield* bestEffort(e, effect, what, 1);
  return Math.max(target.highestEpoch, ...Object.values(rows ?? {}).map((row) => row.epoch));
}

const movedOn = (target: string, { revision }: Deployable, schema: string): Refusal =>
  refusal(
    'state-moved-on',
    `The state of ${target} was written as ${schema}, which ${revision.slice(0, 12)} does not accept.`,
  );

/**
 * Ends an arrival at its deadline, when a later move exists, or when it has lost the claim. Returns `null` if it
 * continues.
 */
export function arrivalEnds(tx: TransactionRecord, e: DeployEvidence): Decision | null {
  const { request, state } = tx;
  if (request.kind !== 'arrive' || state.phase === 'returning' || !isPhase(state.phase)) return null;
  const why = whyArrivalOver(tx, e, request);
  if (why === null) return null;
  if (!('passage' in state)) return phaseRow(state.phase).cancellable ? giveUp(tx, e, why) : null;
  const h = handoverContext(tx, e, state, state.passage);
  return decideBy(abandon(h, why, !mayAbort(h)));
}

export function whyArrivalOver(tx: TransactionRecord, e: DeployEvidence, request: ArriveRequest): Refusal | null {
  const { home, target } = e;
  const interrupted = (by: string): Refusal => refusal('move-interrupted', `${by} ended the arrival of ${tx.target}.`);
  if (tx.intakeAt.bootId !== e.now.bootId) return interrupted('A reboot');
  if (target.move !== tx.id) return interrupted('A later move');
  if (home === undefined || !('stamp' in home)) {
    return whyNotHome(tx.target, home, true) ?? refusal('home-unknown', `No claim of ${tx.target} is known.`);
  }
  if (home.stamp !== request.stamp) return interrupted(`The stamp ${home.stamp}`);
  if (!isPast(e, dueMs(tx, request))) return null;
  return refusal('arrival-overdue', `${tx.target} did not go live within ${request.withinMs} ms.`);
}

/**
 * The time for an arrival that the region wants `withinMs`. Kept processes include databases, whose start depends on
 * the data and on how they last ended. So they get as long as in a deployment, whatever an earlier arrival took.
 */
export const arrivalLimitMs = (plan: Plan | null, withinMs: number): number =>
  plan !== null && keepsUnchanged(plan)
    ? Math.max(withinMs, plan.deadlines.startMs + plan.deadlines.readyMs)
    : withinMs;

const dueMs = ({ intakeAt }: TransactionRecord, { withinMs }: ArriveRequest): number => intakeAt.monotonicMs + withinMs;

/** Caps each wait of an arrival at its deadline. */
export function wakeWhenDue(tx: TransactionRecord, e: DeployEvidence, next: Decision): Decision {
  const { request } = tx;
  if (request.kind !== 'arrive' || next.kind !== 'wait' || isPast(e, dueMs(tx, request))) return next;
  return { ...next, wakeAtMs: earliest([next.wakeAtMs, dueMs(tx, request)]) };
}
