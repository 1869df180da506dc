import type { Plan } from '@idunn/config';
import { refusal } from '@idunn/kernel';
import { movesFrom } from '../../records/migration.ts';
import { onDuty } from '../../records/target.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { takeoverRemedy } from '../checks/lease-check.ts';
import { agreedPosition } from '../checks/rows.ts';
import { handoverEndsFirst, handoverOverlaps, standsAlone } from '../checks/strategy.ts';
import { handoverContext } from '../handover/context.ts';
import { swapOf } from '../handover/fence.ts';
import { decideHandover } from '../handover/handover.ts';
import { stopKeptAfter } from '../handover/kept.ts';
import { type HandoverContext } from '../handover/progress.ts';
import { deadlineMs, isPast, nextLookMs } from '../steps/deadline.ts';
import { conclude, type Decision, persist, resultAbout, wait } from '../steps/decision.ts';
import { answerTo, type DeployEvidence, planOf } from '../steps/evidence.ts';
import { decideBy, outcomeOf, repeat, retryForever, type Steps } from '../steps/steps.ts';
import { callOperator } from './abandon.ts';
import { awaitRequests, endProcess, spend, unpublish } from './clearing.ts';
import { giveWayIfStuck, isSuperseded } from './supersede.ts';

type Returning = StateOf<'returning'>;

/** The rollback after the fence: the incumbent regains the lease and the route, then Idunn removes the candidate. */
export function* decideReturning(tx: TransactionRecord, e: DeployEvidence, state: Returning): Steps<Decision> {
  const { subject, launch } = state.candidate;
  if (!state.settled) {
    if (state.passage === null) return withDeadline(tx, e, state, decideBy(returnToNobody(tx, e, state)));
    const h = handoverContext(tx, e, state, state.passage);
    yield* giveWayIfStuck(h);
    yield* spendUnrecordedCandidate(h, state);
    // The incumbent is now the successor. The last step of its handover records `settled`.
    return decideHandover(h);
  }
  if (!state.gone) {
    if (state.passage !== null && handoverOverlaps(e, state.passage)) yield* awaitRequests(tx, e, subject);
    yield* endProcess(e, launch, planOf(e, subject.plan));
    return persist({ ...state, gone: true });
  }
  yield* unpublish(e, subject, launch);
  const requestCounts = state.requests === undefined ? {} : { requests: state.requests };
  const outcome = state.why.code === 'cancelled-by-operator' ? 'cancelled' : 'rolled-back';
  return conclude(state, outcome, { ...resultAbout(onDuty(e.target), state.why), ...requestCounts });
}

/**
 * A candidate without a recorded process may still have started. Stop it first if it cannot overlap with the incumbent
 * (I1).
 */
function* spendUnrecordedCandidate({ e, handover, plan }: HandoverContext, state: Returning): Steps {
  if (state.gone || handover.predecessors.length > 0) return;
  if (!standsAlone(planOf(e, state.candidate.subject.plan)) && !handoverEndsFirst(e, handover)) return;
  const { subject, launch } = state.candidate;
  yield* spend(e, launch, planOf(e, subject.plan), { wholeTree: true, graceMs: plan.deadlines.stopMs });
  yield persist({ ...state, gone: true });
}

/**
 * Rolls back a first deployment, which has no incumbent. Afterwards the lease row has no holder and the route has no
 * member.
 */
function* returnToNobody(tx: TransactionRecord, e: DeployEvidence, state: Returning): Steps<Decision> {
  const plan = planOf(e, state.candidate.subject.plan);
  yield* endProcess(e, state.candidate.launch, plan, { wholeTree: plan.state !== null && !state.gone });
  yield* stopKeptAfter(e, plan, state.candidate.launch.id, { isFinal: true });
  // The next arrival adopts the rows as they are, so a failed arrival tries to revoke the lease once and does not wait.
  if (tx.request.kind !== 'arrive' || isRevocable(e, state)) yield* revokeLease(e, state, plan);
  // After a failed take-over, the old program has its port again, so no route may be published there.
  const isPortReturned = movesFrom(tx.migration) !== undefined && tx.migration?.step === 'restored';
  if (plan.route !== null && !isPortReturned) yield* emptyRoute(e, state);
  return persist({ ...state, settled: true, stuck: null }, { target: { takenBy: null } });
}

/** Notifies the operator once if `returnToNobody` is still waiting at the deadline. */
function withDeadline(tx: TransactionRecord, e: DeployEvidence, state: Returning, decision: Decision): Decision {
  if (decision.kind !== 'wait' || state.stuck !== null) return decision;
  const untilMs = deadlineMs(tx, 'route-observed', planOf(e, state.candidate.subject.plan));
  if (!isPast(e, untilMs)) return { ...decision, untilMs };
  const { what, remedy } = decision;
  return callOperator(state, null, { ...refusal('phase-deadline', `The way back still waits on ${what}.`), remedy });
}

function* revokeLease(e: DeployEvidence, state: Returning, plan: Plan): Steps {
  if (plan.state === null || e.rows.kind === 'absent') return;
  if (e.rows.kind === 'unknown') {
    const incident = 'lease-row-unreadable';
    const why = refusal(incident, `${plan.state.root}: ${e.rows.because}`);
    return yield wait(`the lease row in ${why.reason}`, why.remedy, { wakeAtMs: e.now.monotonicMs + 200, incident });
  }

  const row = Object.values(e.rows.value).find(({ activation }) => activation !== null);
  if (row === undefined || row.activation === null) return;
  const { epoch, activation } = row;
  // Idunn revokes only its own launches, because its records may be older than what runs (I1, I10).
  const isOurs = isCandidate(state, activation) || (e.holder.issued && e.holder.found.kind === 'absent');
  if (!isOurs) return yield* leaveToUnrecorded(e, state, activation);
  // The next deployment can move rows that agree, but cannot finish a partial move (I1).
  if (isSuperseded(e, state.stuck) && agreedPosition(e.rows) !== null) return;

  const move = { from: { epoch, activation }, to: { epoch: epoch + 1, activation: null } };
  const effect = { ...swapOf(state.candidate.subject, plan, move), release: null, stateSchema: row.stateSchema };
  const what = 'the lease row to name nobody';
  const answer = yield* retryForever(e, effect, { what, untilMs: null });
  const busy = answer.kind === 'busy' ? `: somebody holds the database of store ${answer.store}` : '';
  yield repeat(e, effect, { what: `${what}${busy}`, untilMs: null });
}

function isRevocable(e: DeployEvidence, state: Returning): boolean {
  const row = agreedPosition(e.rows);
  if (row === null || row.activation === null) return false;
  return isCandidate(state, row.activation) && e.answers[`swap ${row.epoch + 1} -`] === undefined;
}

const isCandidate = ({ candidate }: Returning, activation: string): boolean =>
  activation === candidate.launch.id || candidate.spent.includes(activation);

/** An unknown activation holds the lease. Idunn notifies the operator and waits, unless another command is queued. */
function* leaveToUnrecorded(e: DeployEvidence, state: Returning, activation: string): Steps {
  const remedy = takeoverRemedy(e.target.target, activation);
  const why = { ...refusal('lease-row-unexpected', `Nothing is given back: the row names ${activation}.`), remedy };
  if (state.stuck === null) yield callOperator(state, null, why);
  if (isSuperseded(e, state.stuck)) return;
  const what = `the lease row, which names ${activation}, whom this deployment never launched`;
  yield wait(what, remedy, { wakeAtMs: nextLookMs(e), incident: 'lease-row-unexpected' });
}

/**
 * Removes the candidate from the route. An earlier publication may still reach the proxy, so Idunn first stages an
 * empty route, which invalidates that publication. Only then does it read the route (I3).
 */
function* emptyRoute(e: DeployEvidence, state: Returning): Steps {
  const { route } = e;
  const stage = { kind: 'stage-route', plan: state.candidate.subject.plan, members: [] } as const;
  // Another program has the address. The proxy then has no route there, and has staged none that could still come.
  const answer = answerTo(e, stage)?.outcome;
  if (route.kind === 'absent' && answer?.ok === false && answer.refusal.code === 'route-listener-unavailable') return;
  const staged = yield* retryForever(e, stage, { what: 'the proxy to validate an empty route', untilMs: null });
  // An unreadable route may still name the candidate (I10).
  if (route.kind === 'unknown') yield wait(`the route: ${route.because}`, 'idunn doctor', { wakeAtMs: nextLookMs(e) });
  if (route.kind !== 'seen' || !route.value.members.some(({ activation }) => isCandidate(state, activation))) return;
  const publishing = { what: 'the proxy to publish an empty route', untilMs: null };
  yield* outcomeOf(e, { kind: 'publish-route', staged }, publishing);
  // The route still names the candidate, regardless of the proxy's reply.
  yield repeat(e, stage, publishing);
}
