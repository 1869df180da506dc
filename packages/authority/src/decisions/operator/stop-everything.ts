import type { Plan } from '@idunn/config';
import { describeLaunch } from '../../ports/handle.ts';
import { launchOf } from '../../records/replica.ts';
import { lastServed } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { neededBy } from '../checks/graph.ts';
import { incumbentsOf } from '../checks/lease-check.ts';
import { recordWarning } from '../checks/release-files.ts';
import { endIsProvable, isFencedByServer } from '../checks/strategy.ts';
import { lockOut, lockOutOf } from '../database/roles.ts';
import { stopKeptAfter } from '../handover/kept.ts';
import { awaitPodsGone } from '../pods/pods-gone.ts';
import { awaitRequests, stopProcess } from '../recovery/clearing.ts';
import { isForcedStop } from '../revocation/forced-stop.ts';
import { nextLookMs } from '../steps/deadline.ts';
import { enter, type Persist, persist, selfEndingWait, wait } from '../steps/decision.ts';
import type { EffectOf } from '../steps/effects.ts';
import { answerTo, can, type DeployEvidence, planOf } from '../steps/evidence.ts';
import { ask, bestEffort, retryAfter, retryAtMs, retryForever, type Steps } from '../steps/steps.ts';

/** The grace period for an unrecorded launch, whose plan is unknown. */
const UNRECORDED_GRACE_MS = 10_000;

/**
 * Locks the target in order to stop all of its processes. A running restart is asked to yield first, so that a release
 * which keeps failing can be stopped too. The write that enters `stopping` records the intent (I6).
 */
export function* takeToStop(tx: TransactionRecord, e: DeployEvidence): Steps<Persist> {
  const { takenBy, restart, awaitedBy, draining } = e.target;
  const blocker = takenBy ?? restart ?? draining[0];
  if (blocker !== undefined) {
    if (awaitedBy !== tx.id) yield persist(tx.state, { target: { awaitedBy: tx.id } });
    yield selfEndingWait(`${blocker}, which is still at work on the service`, 'it ends by itself', {
      wakeAtMs: nextLookMs(e),
    });
  }
  const last = lastServed(e.target);
  const plan = last === null ? {} : { plan: last.plan };
  const dependents = neededBy(e);
  const note = dependents === null ? undefined : `needed by ${dependents}`.slice(0, 512);
  return enter({ phase: 'stopping', ...plan, gone: false }, { target: { takenBy: tx.id }, note });
}

/**
 * Empties the route, lets open requests finish, and stops every launch of the target. Returns once each launch is
 * confirmed gone. An unreachable proxy delays the end of this step, but not the stop. The pace `drained` skips the wait
 * for open requests, which have had their time. The pace `in-the-cut` also gives a program with state only a handover's
 * grace period, because new requests are being held.
 */
export function* stopEverything(
  tx: TransactionRecord,
  e: DeployEvidence,
  pace: 'draining' | 'drained' | 'in-the-cut' = 'draining',
): Steps {
  const replicas = incumbentsOf(e);
  const routed = replicas.find(({ plan }) => planOf(e, plan).route !== null);
  const empty: EffectOf<'empty-route'> | null =
    routed === undefined || (isForcedStop(tx) && servesAnotherBuild(e))
      ? null
      : { kind: 'empty-route', plan: routed.plan };
  const what = 'the proxy to empty the route';
  if (empty !== null) yield* bestEffort(e, empty, what);

  for (const replica of replicas) {
    const wasStopRequested = e.answers[`end-process ${replica.document.activation}`] !== undefined;
    if (!wasStopRequested && pace === 'draining') yield* awaitRequests(tx, e, replica);
    const plan = planOf(e, replica.plan);
    const graceMs = plan.deadlines[pace === 'in-the-cut' && plan.state !== null ? 'relinquishMs' : 'stopMs'];
    const wholeTree = endIsProvable(e, replica) && !can(e).runsPods;
    yield* stopProcess(e, launchOf(replica), plan, { wholeTree, graceMs });
    yield* lockOutStopped(tx, e, plan, replica.document.activation);
  }

  // A forced stop does not end the candidate of a deployment that waits for the target.
  if (!isForcedStop(tx)) yield* stopUnrecorded(tx, e);
  const last = lastServed(e.target);
  // After a restore, the same containers start again.
  const ending = tx.request.kind === 'restore' ? {} : ({ isFinal: true } as const);
  if (last !== null) yield* stopKeptAfter(e, planOf(e, last.plan), tx.id, ending);
  if (empty !== null) yield* retryForever(e, empty, { what, untilMs: null });
  if (can(e).runsPods) yield* awaitPodsGone(tx, e);
}

/**
 * Locks a stopped activation out of its database, or only warns if the server does not confirm that. The server may be
 * gone for good, and the service must still be able to go down. A warning is safe once the processes are gone, and the
 * next deployment locks every earlier role.
 */
function* lockOutStopped(tx: TransactionRecord, e: DeployEvidence, plan: Plan, activation: string): Steps {
  const effect = lockOutOf(plan, activation);
  if (effect === null || (yield* bestEffort(e, effect, `PostgreSQL to lock out ${activation}`)) !== null) return;
  const stopped = answerTo(e, { kind: 'end-process', activation, handle: null, graceMs: 0 })?.outcome;
  if (stopped?.ok !== true || stopped.value.kind === 'unknown') return yield* lockOut(e, plan, activation);
  // A pod on a lost node may still reach the server, so its lock-out has to succeed (K5).
  if (can(e).runsPods && stopped.value.kind !== 'gone') return yield* lockOut(e, plan, activation);

  const warning = `${activation} has stopped, but PostgreSQL did not confirm that its login is closed.`;
  const later = tx.request.kind === 'remove' ? '' : ' The next idunn up closes it.';
  yield* recordWarning(tx, { warning: `${warning}${later}` });
}

/** Whether the route points only to running builds that the records lack, as it may after the records were restored. */
function servesAnotherBuild(e: DeployEvidence): boolean {
  const members = e.route.kind === 'seen' ? e.route.value.members : [];
  const recorded = new Set<string>(incumbentsOf(e).map(({ incarnation }) => incarnation));
  const running = new Set((e.others.kind === 'seen' ? e.others.value : []).map(({ activation }) => activation));
  return members.length > 0 && members.every((one) => !recorded.has(one.incarnation) && running.has(one.activation));
}

/** Stops the launches that the records do not name, as after the records were restored from a backup (I10). */
function* stopUnrecorded(tx: TransactionRecord, e: DeployEvidence): Steps {
  const plan = 'plan' in tx.state ? e.plans[tx.state.plan] : undefined;
  const { others } = e;
  const incident = 'fence-not-proven';
  if (others.kind === 'unknown') {
    yield wait(`the list of its processes: ${others.because}`, 'idunn doctor', { wakeAtMs: nextLookMs(e), incident });
  }
  for (const launch of others.kind === 'seen' ? others.value : []) {
    const { activation } = launch;
    const effect = { kind: 'end-process', activation, handle: null, graceMs: UNRECORDED_GRACE_MS } as const;
    const answered = yield* ask(e, effect);
    if (answered.outcome.ok && answered.outcome.value.kind !== 'unknown') continue;
    if (plan !== undefined && isFencedByServer(plan)) continue;
    const wakeAtMs = retryAtMs(answered);
    yield retryAfter(e, effect, wait(`the end of ${describeLaunch(launch)}`, 'idunn doctor', { wakeAtMs, incident }));
  }

  for (const { effect } of Object.values(e.answers)) {
    if (effect.kind !== 'end-process' || effect.handle !== null) continue;
    if (plan !== undefined) yield* lockOutStopped(tx, e, plan, effect.activation);
    yield* bestEffort(
      e,
      { kind: 'retire', activation: effect.activation },
      'the process’s runtime files to be removed',
    );
  }
}
