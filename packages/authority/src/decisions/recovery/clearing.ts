// Stops and cleans up the launches that are no longer wanted: an aborted candidate, or a replaced incumbent.

import { type Plan, traitsOf } from '@idunn/config';
import { isFurther } from '../../model/replica-name.ts';
import { usedState } from '../../model/replica-plan.ts';
import type { WorkloadHandle } from '../../ports/handle.ts';
import { fencedMigration, overlapsAfterGrant } from '../../records/migration.ts';
import { type Deployable, type Launch, launchOf, type Replica } from '../../records/replica.ts';
import { onDuty } from '../../records/target.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { isCandidate } from '../checks/retention.ts';
import { agreedPosition } from '../checks/rows.ts';
import { endsFirst, isFencedByServer, runsBeforeGrant, standsAlone } from '../checks/strategy.ts';
import { lockOut, lockOutOf } from '../database/roles.ts';
import { keptAfterAbort } from '../handover/kept.ts';
import { awaitClusterProxies } from '../machine/cluster-proxies.ts';
import { endOverlappingRun } from '../migration/overlap.ts';
import { bindingFile, isPast } from '../steps/deadline.ts';
import { conclude, type Decision, enter, persist, resultAbout, selfEndingWait, wait } from '../steps/decision.ts';
import type { NextBuild } from '../steps/effects.ts';
import { answerTo, can, type DeployEvidence, isGone, planOf } from '../steps/evidence.ts';
import { ask, BEST_EFFORT_ATTEMPTS, bestEffort, retryAfter, retryAtMs, type Steps } from '../steps/steps.ts';

/** `aborting`: Idunn stops the candidate and withdraws its records. The incumbent keeps serving (I7). */
export function* clearAborted(tx: TransactionRecord, e: DeployEvidence, state: StateOf<'aborting'>): Steps<Decision> {
  const { subject, launch, why } = state;
  const incumbent = onDuty(e.target);
  yield* resumeIncumbent(tx, e, state);
  yield* endOverlappingRun(tx, e, subject);
  if (subject !== null && launch !== null) {
    if (!state.gone) {
      // A program that ran without a grant may be writing, so all of its processes must be confirmed gone (I1).
      const wholeTree = why.code === 'ran-before-grant';
      yield* endProcess(e, launch, planOf(e, subject.plan), { wholeTree, ...keptAfterAbort(tx, e, subject) });
      return persist({ ...state, gone: true });
    }
    yield* unpublish(e, subject, launch);
  } else if (subject !== null && subject.incarnation !== incumbent?.incarnation) {
    yield* withdrawExpected(e, subject);
  }
  return conclude(state, state.outcome, resultAbout(incumbent, why));
}

/** Undoes a handover that never moved the lease: the incumbent writes again, and the router releases its hold. */
function* resumeIncumbent(tx: TransactionRecord, e: DeployEvidence, { withdraw, subject }: StateOf<'aborting'>): Steps {
  if (withdraw === null) return;
  const { activation, requestId } = withdraw;
  if (activation !== null)
    yield* bestEffort(e, { kind: 'withdraw', activation, requestId }, 'the old version to go on');
  const route = subject === null || !can(e).holdsRequests ? null : planOf(e, subject.plan).route;
  if (route !== null) yield* bestEffort(e, { kind: 'release-route', route: route.name }, `the router of ${tx.target}`);
}

/** `draining`: the displaced replicas finish their requests and stop, one by one. The next deployment need not wait. */
export function* drain(tx: TransactionRecord, e: DeployEvidence, state: StateOf<'draining'>): Steps<Decision> {
  const [replica, ...leaving] = state.leaving;
  if (replica === undefined) return enter({ phase: 'complete' }, { leaves: 'end' });
  const launch = launchOf(replica);
  // A successor of the same build shares the incarnation. Its requests would be counted too, and it still needs the
  // Expected record.
  const isShared = replica.incarnation === state.admitted.incarnation;
  // Targets with replicas use the built-in router, which counts only the requests of members that have left the route.
  const isCounted = !isShared || state.outcome !== undefined || isFurther(tx.target);
  // With overlap, the handover has not waited for the requests that were writing (I12).
  const waits = can(e).runsPods
    ? maySetServe(tx, e, state, replica)
    : isCounted || runsBeforeGrant(planOf(e, replica.plan));
  // If a gated successor needs a restart, cut the drain short. The restart has to wait for the drain, and nothing
  // serves until then (I9).
  if (overlapsAfterGrant(tx) ? e.target.restart === null : waits) {
    yield* awaitRequests(tx, e, replica);
    yield* awaitClusterProxies(e, replica);
  }

  yield* endProcess(e, launch, planOf(e, replica.plan));
  yield* demote(e, replica, launch);
  // A rollback may bring the same incarnation back while its old process still drains.
  const isBack = replica.incarnation === e.target.admitted?.incarnation || isCandidate(e.target, replica.release);
  if (!isShared && !isBack) yield* withdrawExpected(e, replica);
  yield* bestEffort(e, { kind: 'retire', activation: launch.id }, 'the process’s runtime files to be removed');
  return persist({ ...state, leaving }, { clock: 'restart' });
}

/**
 * Whether the old set of pods may still be serving. A cluster counts no requests, so the set gets its whole drain time
 * unless it was deleted before the admission.
 */
function maySetServe(
  tx: TransactionRecord,
  e: DeployEvidence,
  { admitted }: StateOf<'draining'>,
  old: Replica,
): boolean {
  if (tx.request.kind === 'continuity' && tx.request.cause === 'died') return false;
  return !tx.stopsFirst && fencedMigration(tx) === undefined && !endsFirst(e, planOf(e, admitted.plan), [old]);
}

/** Waits for the open requests of a replica that has left the route, at most for its drain time. */
export function* awaitRequests(
  tx: TransactionRecord,
  e: DeployEvidence,
  { plan, incarnation }: Deployable,
  { fromMs, withinMs } = { fromMs: tx.clock.startedAt.monotonicMs, withinMs: planOf(e, plan).drainMs },
): Steps {
  const { route } = planOf(e, plan);
  const untilMs = fromMs + withinMs;
  if (route === null || isPast(e, untilMs)) return;
  const effect = { kind: 'open-requests', route: route.name, incarnation, withinMs } as const;
  const answered = yield* ask(e, effect);
  const open = can(e).countsOpenRequests && answered.outcome.ok ? answered.outcome.value : null;
  if (open === 0) return;
  const what = `${open ?? 'an unknown number of'} requests of ${incarnation} to end`;
  const wakeAtMs = Math.min(retryAtMs(answered), answered.atMs + 250, untilMs);
  const remedy = `they are ended at the deadline, rollout.drain_ms in ${bindingFile(tx.target)}`;
  yield retryAfter(e, effect, selfEndingWait(what, remedy, { untilMs, wakeAtMs }));
}

/** Stops a launch, and then locks it out of PostgreSQL (P2). It may use its database while it shuts down. */
export function* endProcess(...[e, launch, plan, options]: Parameters<typeof stopProcess>): Steps {
  yield* stopProcess(e, launch, plan, options);
  if (leavesRoleOpen(e, launch, plan)) return;
  // A launch that is only `issued` has no database role to lock. Restored records may lack its later steps, though, and
  // then the lease row names the launch.
  if (launch.step !== 'issued' || agreedPosition(e.rows)?.activation === launch.id) yield* lockOut(e, plan, launch.id);
}

/**
 * True if a stop has waited too long for a lock-out, because the server may be gone for good. As in the stop itself, it
 * is then enough that the processes are gone. The next deployment locks every earlier role.
 */
function leavesRoleOpen(e: DeployEvidence, { id }: Launch, plan: Plan): boolean {
  const effect = lockOutOf(plan, id);
  if (e.overdueStop === undefined || effect === null || can(e).runsPods) return false;
  const stopped = answerTo(e, { kind: 'end-process', activation: id, handle: null, graceMs: 0 })?.outcome;
  const isProvenGone = stopped?.ok === true && stopped.value.kind !== 'unknown';
  return isProvenGone && (answerTo(e, effect)?.attempts ?? 0) >= BEST_EFFORT_ATTEMPTS;
}

type StopOptions = NextBuild & { readonly wholeTree?: boolean; readonly graceMs?: number };

/**
 * Stops a launch and waits until its exit is observed. With `wholeTree` or shared files, every child process must be
 * confirmed gone too. Where the database server is the fence, a process that survives its stop blocks nothing.
 */
export function* stopProcess(
  e: DeployEvidence,
  launch: Launch,
  plan: Plan,
  { wholeTree = false, graceMs = plan.deadlines.stopMs, ...nextBuild }: StopOptions = {},
): Steps {
  const effect = {
    kind: 'end-process',
    activation: launch.id,
    handle: handleOf(e, launch),
    graceMs,
    ...nextBuild,
  } as const;
  const answered = yield* ask(e, effect);
  const proof = answered.outcome.ok ? answered.outcome.value.kind : null;
  if (proof === 'gone' || (proof === 'parent-gone' && !wholeTree && !traitsOf(usedState(plan)).sharesFiles)) return;
  // A launch that is only `issued` has started nothing, so it needs no proof. Without control groups, the driver could
  // not give one after a refused mint (I9).
  if (proof === 'unknown' && launch.step === 'issued') return;
  const isTried = proof !== null || answered.attempts >= BEST_EFFORT_ATTEMPTS;
  if (isFencedByServer(plan) && (standsAlone(plan) ? proof === 'parent-gone' : isTried)) return;
  const incident = answered.attempts < BEST_EFFORT_ATTEMPTS ? undefined : 'fence-not-proven';
  const what = `every process of ${launch.id} to be gone`;
  yield retryAfter(e, effect, wait(what, 'idunn doctor', { wakeAtMs: retryAtMs(answered), incident }));
}

/** The recorded handle, or the one that the start returned before it could be recorded. */
function handleOf(e: DeployEvidence, launch: Launch): WorkloadHandle | null {
  if (launch.step === 'observed' || launch.step === 'current') return launch.handle;
  const started = e.answers[`start ${launch.id}`]?.outcome;
  return started?.ok === true ? (started.value as WorkloadHandle) : null;
}

/** Stops a launch and retires its activation, so that a start still in progress fails (I1). */
export function* spend(...[e, launch, plan, options]: Parameters<typeof endProcess>): Steps {
  yield* endProcess(e, launch, plan, options);
  yield* bestEffort(e, { kind: 'retire', activation: launch.id }, 'the ended process’s runtime files to be removed');
}

/** Withdraws what Idunn published about a candidate that is gone. The incumbent's records stay (I7). */
export function* unpublish(e: DeployEvidence, subject: Deployable, launch: Launch): Steps {
  const incumbent = onDuty(e.target);
  yield* demote(e, subject, launch);
  if (incumbent?.incarnation !== subject.incarnation) yield* withdrawExpected(e, subject);
  else if (!isGone(e, incumbent.document.activation)) {
    // Both share one incarnation, so the incumbent's activation becomes its current one again.
    const { document, observed } = incumbent;
    yield* bestEffort(e, { kind: 'publish-activation', document, observed }, 'the observer to restore the activation');
  }
  yield* bestEffort(e, { kind: 'retire', activation: launch.id }, 'the process’s runtime files to be removed');
}

const demote = (e: DeployEvidence, { incarnation }: Deployable, { id }: Launch): Steps<unknown> =>
  bestEffort(e, { kind: 'demote', incarnation, activation: id }, 'the observer to demote the activation');

const withdrawExpected = (e: DeployEvidence, { incarnation }: Deployable): Steps<unknown> =>
  bestEffort(e, { kind: 'withdraw-expected', incarnation }, 'the observer to forget the version');
