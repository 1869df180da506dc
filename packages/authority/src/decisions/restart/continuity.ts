import { catalogue, type Moment, type Refusal } from '@idunn/kernel';
import { startedInBoot } from '../../ports/handle.ts';
import type { ContinuityRecord } from '../../records/continuity.ts';
import type { Replica } from '../../records/replica.ts';
import { onDuty, type TargetRecord } from '../../records/target.ts';
import { isInStages, type TransactionRecord } from '../../records/transaction.ts';
import { routeNames } from '../checks/member.ts';
import { isRevoked } from '../checks/permit.ts';
import { agreedPosition, readRows } from '../checks/rows.ts';
import { interpreterChanged } from '../checks/sealed.ts';
import { awaitMachine, unheard } from '../machine/silence.ts';
import { fitsCut } from '../migration/cut.ts';
import { keepPods } from '../pods/keep-pods.ts';
import { whyNotClaimed } from '../region/home.ts';
import { earliest } from '../steps/decision.ts';
import type { Effect } from '../steps/effects.ts';
import { bootOf, can, isUnread, NOT_READ } from '../steps/evidence.ts';
import { ask, decideBy, retryAfter, retryDelayMs } from '../steps/steps.ts';
import { keepCompanions } from './companions.ts';
import { crashLoop, withCrashLoop } from './crash-loop.ts';
import { healthOf } from './health.ts';
import { recentKill } from './out-of-memory.ts';
import { admitStranded, type Cause, restartReplica, sleepOrWake } from './restart-replica.ts';
import {
  type Concern,
  type ContinuityDecision,
  type ContinuityEvidence,
  lookAt,
  type Rest,
  type RestartSteps,
  rest,
} from './restart-steps.ts';
import { keepSpareActivation } from './spare-activation.ts';

/** The polling interval for a process that cannot be observed. */
const LOOK_AGAIN_MS = 1_000;
/** Unreadable rows are read once more before an incident opens. */
const READ_AGAIN_MS = LOOK_AGAIN_MS / 2;

/**
 * Decides continuity's next action for one target. Pure. It restarts the current replica indefinitely (I9), idles while
 * a transaction owns the target, and never touches a healthy process.
 */
export function decideContinuity(evidence: ContinuityEvidence): ContinuityDecision {
  const e = { ...evidence, record: recordOfAdmission(evidence.record, evidence.target, evidence.now) };
  const replica = onDuty(e.target);
  if (replica === null || e.target.takenBy !== null || e.target.restart !== null) return rest();
  // The engine takes a revoked build off the target.
  if (isRevoked(e, replica.build)) return rest();
  // An unfinished migration has its own incident, which lists the ways to recover.
  if (!fitsCut(e.target.cut, e.plan)) return rest();
  if (isRelaunching(e.firstInQueue, replica) || isTaking(e)) return rest();

  const silent = unheard(e);
  if (silent !== null) {
    // Idunn knows of a death only if it was reported before the machine went silent (I10).
    const isDue = e.process.kind === 'absent' && silent.standing === 'silent';
    return isDue ? restartReplica(e, replica, causeOf(e, replica)) : rest({ wait: awaitMachine(silent) });
  }

  if (isUnread(e.process)) return { kind: 'look', at: 'process' };
  const notClaimed = whyNotClaimed(e.target.target, e.home, e.plan);
  if (notClaimed !== null) return restAway(e, notClaimed);
  if (e.sleep !== undefined) return decideBy(sleepOrWake(e, replica));
  switch (e.process.kind) {
    case 'unknown':
      return withCrashLoop(
        e,
        rest({
          concerns: [{ code: 'admitted-unjudged', detail: `${replica.incarnation}: ${e.process.because}` }],
          wakeAtMs: e.now.monotonicMs + LOOK_AGAIN_MS,
        }),
      );
    case 'absent':
      return restartReplica(e, replica, causeOf(e, replica));
    case 'seen':
      return decideStranded(e, replica) ?? decideRunning(e, replica);
  }
}

/** Nothing starts without the claim (R1). This is an incident only if no region will ever restart the service. */
function restAway({ home, process }: ContinuityEvidence, { reason, remedy }: Refusal): Rest {
  const isLost = process.kind === 'absent' && (home === undefined || home.kind === 'unclaimed');
  const concerns = isLost ? ([{ code: 'admitted-process-lost', detail: `${reason} ${remedy}` }] as const) : [];
  return rest({ concerns, wait: { what: `the claim: ${reason}`, remedy } });
}

/** A newly admitted release or a restored state starts without the earlier back-off. */
export function recordOfAdmission(record: ContinuityRecord, target: TargetRecord, now: Moment): ContinuityRecord {
  const { admitted, stranded, restoredAt } = target;
  const last = record.anchor ?? record.charged.at(-1);
  const resetTimes = [stranded === null ? admitted?.admittedAt : undefined, restoredAt];
  if (last === undefined || !resetTimes.some((at) => at !== undefined && isBefore(last, at, now))) return record;
  return { ...record, streak: 0, charged: [], anchor: null, deferral: null };
}

/** The monotonic clock orders moments within one boot. Across boots, only the current boot is known to be later. */
function isBefore(a: Moment, b: Moment, now: Moment): boolean {
  if (a.bootId === b.bootId) return a.monotonicMs < b.monotonicMs;
  return b.bootId === now.bootId;
}

/** True if the transaction at the head of the queue is already launching the same release. */
const isRelaunching = (firstInQueue: TransactionRecord | null, { incarnation }: Replica): boolean =>
  firstInQueue !== null &&
  isGoingOn(firstInQueue) &&
  'launch' in firstInQueue.state &&
  firstInQueue.state.launch !== null &&
  firstInQueue.state.subject?.incarnation === incarnation;

/** True if a deployment is running and is neither frozen nor in the stages of a rollout. */
const isGoingOn = (firstInQueue: TransactionRecord | null): boolean =>
  firstInQueue !== null && firstInQueue.clock.frozenSince === null && !isInStages(firstInQueue);

/** True if a restart has yielded to the deployment, and the deployment is not frozen (I8). */
const isTaking = ({ firstInQueue, target }: ContinuityEvidence): boolean =>
  isGoingOn(firstInQueue) && firstInQueue?.id === target.awaitedBy;

function causeOf(e: ContinuityEvidence, { document, handle }: Replica): Cause {
  if (!can(e).survivesReboot && !startedInBoot(handle, bootOf(e))) return 'rebooted';
  return e.answers[`end-process ${document.activation}`] === undefined ? 'died' : 'failed';
}

/**
 * A stranded replica holds the lease but was never admitted. Continuity admits it if the route leads to it, and
 * replaces it with a new launch otherwise (I9).
 */
function decideStranded(e: ContinuityEvidence, replica: Replica): ContinuityDecision | null {
  if (e.target.stranded === null || isGoingOn(e.firstInQueue)) return null;
  if (e.plan.route === null) return admitIfHealthy(e, replica);
  if (e.route === NOT_READ) return { kind: 'look', at: 'route' };
  if (routeNames(e.route, replica.document.activation)) return admitIfHealthy(e, replica);
  if (e.route.kind !== 'unknown') return restartReplica(e, replica, 'failed', 'is running, but no route leads to it');
  const decision = decideRunning(e, replica);
  if (decision.kind !== 'rest') return decision;
  return { ...decision, wakeAtMs: earliest([decision.wakeAtMs, e.now.monotonicMs + LOOK_AGAIN_MS]) };
}

/** Continuity admits a stranded replica only while it is healthy and no transaction is running. */
function admitIfHealthy(e: ContinuityEvidence, replica: Replica): ContinuityDecision {
  const decision = decideRunning(e, replica);
  const isBusy = e.firstInQueue !== null || e.target.draining.length > 0;
  const isWell = decision.kind === 'rest' && !decision.concerns.some(({ code }) => UNHEALTHY.has(code));
  return isWell && !isBusy && isReportedActive(e, replica) ? admitStranded(e, replica) : decision;
}

/** True if the observer reports the replica as active with no disagreement, so its handover will not fail it. */
const isReportedActive = ({ correlation }: ContinuityEvidence, { document }: Replica): boolean =>
  correlation.kind === 'seen' &&
  correlation.value.activation === document.activation &&
  correlation.value.present?.state === 'active' &&
  correlation.value.disagreements.length === 0;

/** Concerns which mean that a running process may not be serving. */
const UNHEALTHY: ReadonlySet<Concern['code']> = new Set([
  'presence-lapsed',
  'lease-row-unexpected',
  'lease-row-unreadable',
]);

function decideRunning(e: ContinuityEvidence, replica: Replica): ContinuityDecision {
  const health = healthOf(e, replica);
  // Stopping an unhealthy set would also stop the pods that the cluster is bringing back (K3).
  if (health.kind === 'failed' && !can(e).runsPods) return restartReplica(e, replica, 'failed', health.detail);
  // An unfinished step has yielded a decision, which comes first. A finished step returns its concerns.
  const { done: isKept, value: pods } = keepPods(e, replica).next();
  if (isKept !== true) return pods;
  const { done, value: companions } = keepCompanions(e, replica).next();
  if (done !== true) return companions;

  const [crashes, killed] = [crashLoop(e), recentKill(e)];
  const lapsed = health.kind !== 'well' ? [{ code: 'presence-lapsed', detail: health.detail } as const] : [];
  const concerns = [
    ...crashes.concerns,
    ...killed.concerns,
    ...otherInterpreter(e, replica),
    ...altered(e, replica),
    ...lapsed,
    ...pods.concerns,
    ...companions.concerns,
  ];
  const healthMs = health.kind === 'failed' ? null : health.wakeAtMs;
  const wakeAtMs = earliest([healthMs, crashes.wakeAtMs, killed.wakeAtMs, pods.wakeAtMs, companions.wakeAtMs]);
  const resting = { ...pods, concerns, wakeAtMs };
  return e.target.draining.length > 0 || hasPublished(e) ? resting : decideBy(maintain(e, replica, resting));
}

/** For a running replica, continuity checks its lease, keeps the observer up to date and keeps a spare activation. */
function* maintain(e: ContinuityEvidence, replica: Replica, resting: Rest): RestartSteps<ContinuityDecision> {
  if (!isGoingOn(e.firstInQueue) && e.plan.state !== null) yield* lookAt(e, 'rows');
  const lostHolder = goneHolder(e, replica);
  if (lostHolder !== null)
    return restartReplica(e, replica, 'failed', `is running, but its lease went to ${lostHolder}, which is gone`);

  const problem = leaseProblem(e, replica);
  if (problem !== null) {
    const { afterMs, ...concern } = problem;
    const wakeAtMs = earliest([resting.wakeAtMs, e.now.monotonicMs + afterMs]);
    const concerned = { ...resting, concerns: [...resting.concerns, concern], wakeAtMs };
    if (concern.code === 'lease-row-unreadable') yield* whileResting(concerned, informObserver(e, replica));
    return concerned;
  }

  yield* whileResting(resting, informObserver(e, replica));
  if (can(e).runsPods) return resting;
  if (e.firstInQueue === null || isInStages(e.firstInQueue))
    yield* whileResting(resting, keepSpareActivation(e, replica));
  return resting;
}

/** Runs `steps`. If a step only waits for a retry, yields `resting` instead, so that its concerns stay visible. */
function* whileResting(resting: Rest, steps: RestartSteps): RestartSteps {
  const { done, value: next } = steps.next();
  if (done === true) return;
  yield next.kind === 'rest' ? { ...resting, wakeAtMs: earliest([next.wakeAtMs, resting.wakeAtMs]) } : next;
}

/** From `expected-published` on, a deployment informs the observer itself, except during a rollout. */
const hasPublished = ({ firstInQueue }: ContinuityEvidence): boolean =>
  firstInQueue !== null &&
  !isInStages(firstInQueue) &&
  !['queued', 'planned', 'materialized', 'sealed', 'scaling'].includes(firstInQueue.state.phase);

/** Reports a replica that was restarted under a host interpreter that differs from the sealed one (I2). */
function otherInterpreter({ plan }: ContinuityEvidence, { observed, incarnation }: Replica): readonly Concern[] {
  const sealed = interpreterChanged(plan, { observed });
  if (sealed === null) return [];
  const { path, digest } = sealed;
  const detail = `${path} of the host is ${observed.executable}; ${incarnation} was sealed with ${digest}`;
  return [{ code: 'interpreter-changed', detail }];
}

/** Reports a running replica whose release could not start again, as an operator's restart has found (I2). */
const altered = ({ target: { altered: finding } }: ContinuityEvidence, { document }: Replica): readonly Concern[] =>
  finding?.activation === document.activation
    ? [{ code: 'release-altered', detail: `It runs, but will not be restarted if it ends. ${finding.detail}` }]
    : [];

/**
 * A dead launch of this target that holds the lease. The running replica can never write again and must be replaced
 * (I9).
 */
function goneHolder({ rows, holder }: ContinuityEvidence, { document }: Replica): string | null {
  const rowHolder = agreedPosition(rows)?.activation ?? null;
  return rowHolder !== document.activation && holder.issued && holder.found.kind === 'absent' ? rowHolder : null;
}

/**
 * The replica runs, but its lease row is unreadable or names another activation. Continuity only reports this (I1, I3,
 * I10).
 */
function leaseProblem(
  e: ContinuityEvidence,
  { document, incarnation }: Replica,
): (Concern & { afterMs: number }) | null {
  if (e.plan.state === null || e.rows === NOT_READ) return null;
  if (e.rows.kind === 'unknown') {
    const detail = `${document.activation} of ${incarnation} runs, and its lease row cannot be read: ${e.rows.because}`;
    return { code: 'lease-row-unreadable', detail, afterMs: READ_AGAIN_MS };
  }
  const reading = e.rows.kind === 'seen' ? readRows(e.rows.value, null) : null;
  if (reading?.kind === 'uniform' && reading.position.activation === document.activation) return null;
  const named = reading?.kind === 'uniform' ? `names ${reading.position.activation ?? 'nobody'}` : 'names no one';
  const detail = `${document.activation} of ${incarnation} is live, and the lease row ${named}`;
  return { code: 'lease-row-unexpected', detail, afterMs: LOOK_AGAIN_MS };
}

/** Publishes what the observer missed or lost: Expected, then the activation (I4). The status shows a final refusal. */
function* informObserver(e: ContinuityEvidence, replica: Replica): RestartSteps {
  const { correlation } = e;
  const { document, observed } = replica;
  if (
    correlation.kind === 'unknown' ||
    (correlation.kind === 'seen' && correlation.value.activation === document.activation)
  )
    return;
  const effect: Effect =
    correlation.kind === 'absent'
      ? { kind: 'publish-expected', subject: replica }
      : { kind: 'publish-activation', document, observed };
  const { outcome, atMs, attempts } = yield* ask(e, effect);
  if (outcome.ok || catalogue[outcome.refusal.code].retry === 'final') return;
  yield retryAfter(e, effect, rest({ wakeAtMs: atMs + 10 * retryDelayMs(attempts) }));
}
