import { catalogue, type Moment, type Refusal } from '@idunn/kernel';
import type { Activation } from '@idunn/readiness';
import { CHARGED_LIMIT, type ContinuityRecord, ISSUED_LIMIT } from '../../records/continuity.ts';
import type { Handover } from '../../records/handover.ts';
import { bareReplica, deployableOf, type Launch, launchOf, type Replica } from '../../records/replica.ts';
import { isStoppedByRestore } from '../../records/target.ts';
import { newTransaction, type TransactionRecord } from '../../records/transaction.ts';
import { issuedBy } from '../candidate/launch.ts';
import { takeoverRemedy, unrecordedHolder } from '../checks/lease-check.ts';
import { type CheckedFiles, checkFiles, RELEASE_CHECK_MS } from '../checks/release-files.ts';
import { readRows } from '../checks/rows.ts';
import { isFencedByServer, runsBeforeGrant, standsAlone } from '../checks/strategy.ts';
import { awaitMachine, unheard } from '../machine/silence.ts';
import { stopNote } from '../operator/freeze.ts';
import { nextLookMs, sinceMs } from '../steps/deadline.ts';
import { act } from '../steps/decision.ts';
import { answerTo } from '../steps/evidence.ts';
import { ask, BEST_EFFORT_ATTEMPTS, decideBy, retryAfter, retryAtMs } from '../steps/steps.ts';
import { immediateRestarts, LONG_RUN_MS, restartDelayMs } from './backoff.ts';
import { afterLongRun, hasCrashedAgain, loopDetail, withCrashLoop } from './crash-loop.ts';
import { KILLED_FOR_MEMORY, OUT_OF_MEMORY_NOTE, wasOutOfMemory } from './out-of-memory.ts';
import {
  type Begin,
  type Concern,
  type ContinuityDecision,
  type ContinuityEvidence,
  lookAt,
  type RestartSteps,
  rest,
  saveRecord,
} from './restart-steps.ts';
import { awaitLaunchedSpare, mintOf, spareBeside, spareFor } from './spare-activation.ts';

/** How often Idunn looks whether a foreign activation is still the current one. */
const FOREIGN_LOOK_MS = 5_000;

export type Cause = Extract<TransactionRecord['request'], { kind: 'continuity' }>['cause'];

/** Replaces a dead or failed replica with a new activation of the same release (I9). */
export const restartReplica = (
  e: ContinuityEvidence,
  replica: Replica,
  cause: Cause,
  how = wasOutOfMemory(e, replica) ? KILLED_FOR_MEMORY : 'is gone',
): ContinuityDecision => withCrashLoop(e, decideBy(restart(e, replica, cause, how)));

/**
 * Stops a sleeping service's process, and restarts it on a wake. A wake also finishes the stop first, because a program
 * that got SIGTERM cannot serve again.
 */
export function* sleepOrWake(e: ContinuityEvidence, replica: Replica): RestartSteps<ContinuityDecision> {
  yield* stopFailed(e, replica);
  return e.sleep === 'asleep' ? rest() : restartReplica(e, replica, 'woken', 'was asleep, and has not woken');
}

function* restart(
  e: ContinuityEvidence,
  replica: Replica,
  cause: Cause,
  how: string,
): RestartSteps<ContinuityDecision> {
  const record = resetAfterLongRun(e, replica);
  const lost = `the process ${replica.document.activation} ${how}`;
  const outsideEvent = whyNotCharged(e, replica, cause);
  // Each outside event excuses one attempt from the back-off. `broughtBack` names the event that was used last.
  const unusedExcuse = record.broughtBack === outsideEvent ? null : outsideEvent;
  yield* passHold(e, record, lost);

  const silent = unheard(e);
  const isSilent = silent !== null;
  // A restore stopped the process on purpose, so the wait for the machine does not raise the back-off (I10).
  if (isSilent && unusedExcuse !== null && isStoppedByRestore(e.target)) {
    return rest({ concerns: [{ code: 'admitted-process-lost', detail: lost }], wait: awaitMachine(silent) });
  }
  if (unusedExcuse === null || isSilent) yield* awaitBackOff(e, record, lost);
  // An attempt that finds no agent raises the back-off like any failed attempt.
  if (isSilent) return saveRecord({ ...record, ...charge(record, e.now), anchor: e.now });

  if (cause === 'failed') yield* stopFailed(e, replica);
  yield* awaitLaunchedSpare(e, lost);
  yield* demoteProjected(e, replica, record, lost);
  return begin(e, replica, record, cause, unusedExcuse, yield* awaitSealedFiles(e, replica, record));
}

/**
 * An altered release is not started (I2). Idunn rechecks it indefinitely and starts it once it matches its seal (I9).
 */
function* awaitSealedFiles(
  e: ContinuityEvidence,
  replica: Replica,
  record: ContinuityRecord,
): RestartSteps<CheckedFiles> {
  const files = yield* checkFiles(e, replica, e.plan, record.issued.at(-1) ?? replica.document.activation);
  if (files.ok) return files.value;
  const { reason, remedy } = files.refusal;
  return yield rest({
    concerns: [{ code: 'release-altered', detail: `It has ended, and is not restarted. ${reason}` }],
    wait: { what: 'its release, whose files have changed since the build', remedy },
    wakeAtMs: e.now.monotonicMs + RELEASE_CHECK_MS,
  });
}

const charge = ({ streak, charged }: ContinuityRecord, now: Moment): Pick<ContinuityRecord, 'streak' | 'charged'> => ({
  streak: streak + 1,
  charged: [...charged, now].slice(-CHARGED_LIMIT),
});

/** Resets the back-off once, when a long run is found to have ended. */
function resetAfterLongRun(e: ContinuityEvidence, replica: Replica): ContinuityRecord {
  const { activation } = replica.document;
  const { record } = e;
  if (record.assessed === activation) return record;
  const since = e.target.admitted?.document.activation === activation ? e.target.admitted.runningSince : null;
  // A program on another machine outlives the daemon's boot, so the wall clock measures a run across boots.
  const ranMs = since && (sinceMs(since, e.now) ?? (e.machine ? e.now.wallMs - since.wallMs : null));
  const assessed = { ...record, assessed: activation, anchor: null };
  // Sleep resets the back-off too. A service that sleeps may never have a long run, and was well when it fell asleep.
  if (e.sleep !== undefined) return { ...assessed, streak: 0, charged: [] };
  return ranMs !== null && ranMs >= LONG_RUN_MS ? { ...assessed, ...afterLongRun(record) } : assessed;
}

/**
 * Identifies the outside event that stopped a replica: a restore, a reboot or sleep. Each such event allows one attempt
 * that does not raise the back-off. Returns `null` if there was no such event.
 */
function whyNotCharged(e: ContinuityEvidence, replica: Replica, cause: Cause): string | null {
  if (cause === 'woken') return replica.document.activation;
  if (cause === 'rebooted') return admissionOf(e, replica);
  return isStoppedByRestore(e.target) ? `restore at ${e.target.restoredAt?.wallMs}` : null;
}

const admissionOf = (e: ContinuityEvidence, replica: Replica): string =>
  e.target.stranded === null && e.target.admitted !== null
    ? e.target.admitted.transaction
    : replica.document.activation;

/** An engaged or unreadable hold suspends the restart (I8). */
function* passHold(e: ContinuityEvidence, record: ContinuityRecord, lost: string): RestartSteps {
  yield* lookAt(e, 'hold');
  const { hold } = e;
  if (hold.kind === 'absent') return;
  // Idunn records the death first, so that a long hold never counts as a long run.
  if (record !== e.record) yield saveRecord(record);
  const what = hold.kind === 'seen' ? stopNote('hold', hold.value) : `a hold that cannot be read: ${hold.because}`;
  const remedy = hold.kind === 'seen' ? hold.value.clearedBy : `idunn hold status ${e.target.target}`;
  const concerns = [{ code: 'continuity-held', detail: `${lost}; restarts wait on ${what}` }] as const;
  yield rest({ concerns, wait: { what, remedy }, wakeAtMs: nextLookMs(e) });
}

function* awaitBackOff(e: ContinuityEvidence, record: ContinuityRecord, lost: string): RestartSteps {
  const delayMs = restartDelayMs(e.plan.continuity, record.streak);
  if (delayMs === 0) return;
  const waitedMs = record.anchor === null ? null : sinceMs(record.anchor, e.now);
  if (waitedMs === null) return yield saveRecord({ ...record, anchor: e.now });
  // An agent that attaches makes the attempt due at once.
  const isAttachedSince = e.machine?.standing === 'attached' && e.machine.attachedAtMs > e.now.monotonicMs - waitedMs;
  if (waitedMs >= delayMs || isAttachedSince) return;
  if (e.plan.state !== null && unheard(e) === null) yield* lookAt(e, 'rows');
  yield backOff(e, record, lost, e.now.monotonicMs + delayMs - waitedMs);
}

function backOff(e: ContinuityEvidence, record: ContinuityRecord, lost: string, dueMs: number): ContinuityDecision {
  const leaseConcerns = blockingLeaseConcerns(e);
  const why = record.deferral === null ? '' : `; the observer did not demote it: ${record.deferral.reason}`;
  const what = `the next restart, after ${record.streak} that did not last${why}`;
  const remedy = `idunn restart ${e.target.target} starts it at once; idunn logs ${e.target.target} shows why it ended`;
  const silent = unheard(e);
  const concern: Concern =
    silent === null && hasCrashedAgain(e, record)
      ? { code: 'restarted-too-often', detail: `${loopDetail(e)}; ${lost}` }
      : { code: 'admitted-process-lost', detail: `${lost}${why}` };
  return rest({
    concerns: [...leaseConcerns, concern],
    wait: silent === null ? { what, remedy } : awaitMachine(silent),
    wakeAtMs: leaseConcerns.length === 0 ? dueMs : Math.min(dueMs, nextLookMs(e)),
    attemptAtMs: dueMs,
  });
}

/** A lease row that will block the next attempt keeps its incident open between attempts (I9). */
function blockingLeaseConcerns(e: ContinuityEvidence): readonly Concern[] {
  if (e.plan.state === null || unheard(e) !== null) return [];
  if (e.rows.kind !== 'seen') {
    const because = e.rows.kind === 'unknown' ? e.rows.because : 'the stores carry no row';
    return [{ code: 'lease-row-unreadable', detail: `The next restart will wait on the lease row: ${because}` }];
  }
  const reading = readRows(e.rows.value, null);
  const blocker =
    reading.kind === 'uniform' ? unrecordedHolder(e, reading.position, false) : 'the stores, which differ';
  return blocker === null ? [] : [{ code: 'lease-row-unexpected', detail: `The next restart will wait on ${blocker}` }];
}

/** Idunn stops a failed process and confirms that it is gone before starting another. */
function* stopFailed(e: ContinuityEvidence, { document: { activation }, handle }: Replica): RestartSteps {
  const effect = { kind: 'end-process', activation, handle, graceMs: e.plan.deadlines.stopMs } as const;
  const answered = yield* ask(e, effect);
  if (answered.outcome.ok && answered.outcome.value.kind !== 'unknown') return;
  // The exit needs no proof here, because the restart locks the process out of its database.
  if (isFencedByServer(e.plan)) return;
  const concerns = [{ code: 'fence-not-proven', detail: `${activation} failed and was not seen to end` }] as const;
  const wait = { what: `every process of ${activation} to be gone`, remedy: 'idunn doctor' };
  yield retryAfter(e, effect, rest({ concerns, wait, wakeAtMs: retryAtMs(answered) }));
}

/**
 * Idunn demotes the activation that the observer shows as current, but only if Idunn issued it. An unreachable observer
 * does not keep the target down. A refusal from the observer defers the attempt.
 */
function* demoteProjected(
  e: ContinuityEvidence,
  replica: Replica,
  record: ContinuityRecord,
  lost: string,
): RestartSteps {
  const projected = e.correlation.kind === 'seen' ? e.correlation.value.activation : null;
  if (projected === null) return;
  const ours = [
    replica.document.activation,
    ...record.issued,
    record.spare?.activation,
    ...(queuedActivation(e) ?? []),
  ];
  if (!ours.includes(projected)) yield* checkIssued(e, projected, lost);

  const effect = { kind: 'demote', incarnation: replica.incarnation, activation: projected } as const;
  const answered = yield* ask(e, effect);
  if (record.deferral !== null && isBefore(answered.atMs, record.anchor, e.now)) yield act(effect);
  if (answered.outcome.ok || maySkipDemotion(answered.outcome.refusal, answered.attempts)) return;
  const why = answered.outcome.refusal;
  if (catalogue[why.code].retry !== 'final') yield retryAfter(e, effect, rest({ wakeAtMs: retryAtMs(answered) }));
  const streak = Math.max(record.streak, immediateRestarts(e.plan.continuity));
  yield saveRecord({ ...record, deferral: why, anchor: e.now, streak });
}

function* checkIssued(e: ContinuityEvidence, projected: string, lost: string): RestartSteps {
  if (e.projected?.activation !== projected) return yield { kind: 'look', at: 'projected' };
  if (e.projected.issued) return;
  const why = `${projected}, which none of its transactions issued, is projected`;
  yield rest({
    concerns: [{ code: 'projection-foreign', detail: `${lost}; ${why}` }],
    wait: { what: `the projection: ${why}`, remedy: takeoverRemedy(e.target.target, projected) },
    wakeAtMs: e.now.monotonicMs + FOREIGN_LOOK_MS,
  });
}

/** The candidate of a frozen deployment of the same release may be the current activation. */
function queuedActivation({ firstInQueue }: ContinuityEvidence): readonly string[] | null {
  return firstInQueue !== null && 'launch' in firstInQueue.state && firstInQueue.state.launch !== null
    ? [firstInQueue.state.launch.id]
    : null;
}

const isBefore = (atMs: number, anchor: Moment | null, now: Moment): boolean =>
  anchor !== null && anchor.bootId === now.bootId && atMs <= anchor.monotonicMs;

/**
 * True if the restart may go on without the demotion: the observer is unreachable, has nothing to demote, or keeps
 * refusing for a reason other than `activation-not-current`.
 */
const maySkipDemotion = ({ code }: Refusal, attempts: number): boolean =>
  code === 'observer-unreachable' ||
  code === 'expected-unknown' ||
  (attempts >= BEST_EFFORT_ATTEMPTS && code !== 'activation-not-current');

/** One commit records the restart and takes the target, before anything starts (I6). */
function begin(
  e: ContinuityEvidence,
  replica: Replica,
  record: ContinuityRecord,
  cause: Cause,
  unusedExcuse: string | null,
  { warning, hasAdded }: CheckedFiles,
): ContinuityDecision {
  const { now } = e;
  const subject = deployableOf(replica);
  const launch = nextLaunch(e, replica);
  const phase = launch.step === 'issued' ? 'activation-issued' : 'candidate-started';
  const entered = phase === 'activation-issued' ? [phase] : ['activation-issued', phase];
  const note = wasOutOfMemory(e, replica) ? OUT_OF_MEMORY_NOTE : cause;
  const { transaction, target } = takeTarget(e, cause, { phase, subject, launch }, entered, note);

  const next: ContinuityRecord = {
    ...record,
    anchor: null,
    deferral: null,
    spare: spareBeside(e, launch.id),
    // Include the replaced activation, because it stays current if the observer was unreachable (I9).
    issued: [...new Set([...record.issued, replica.document.activation, launch.id])].slice(-ISSUED_LIMIT),
    ...(unusedExcuse !== null ? { broughtBack: unusedExcuse } : charge(record, now)),
  };
  return {
    kind: 'persist',
    record: next,
    begin: {
      transaction: { ...transaction, ...(warning !== undefined && { warnings: [warning] }) },
      activation: issuedBy(transaction, now, subject, launch.id),
      // An automatic restart runs unattended, so an incident reports the added files.
      target: { ...target, ...(hasAdded && warning !== undefined && { addedFiles: warning }) },
    },
  };
}

/**
 * Admits a stranded replica without restarting it. Its handover runs again from the grant, under the epoch that it
 * already holds. The replica that was admitted before then drains.
 */
export function admitStranded(e: ContinuityEvidence, replica: Replica): ContinuityDecision {
  const { admitted } = e.target;
  const { activation } = replica.document;
  const position = replica.epoch === null ? null : { epoch: replica.epoch, activation };
  const handover: Handover = {
    direction: admitted?.incarnation === replica.incarnation ? 'back' : 'forward',
    requestId: e.fresh.transaction,
    successor: { subject: deployableOf(replica), launch: launchOf(replica) },
    spent: [],
    relaunches: 0,
    predecessors: admitted === null ? [] : [bareReplica(admitted)],
    move: position === null ? null : { from: position, to: position },
    origin: position,
    echoed: replica.echoed ? [activation] : [],
  };
  const phase = 'incumbent-fenced';
  const begun = takeTarget(e, 'stranded', { phase, passage: handover, stuck: null }, [phase]);
  return { kind: 'persist', record: e.record, begin: { ...begun, activation: null } };
}

/** Creates a continuity transaction in the last of the `entered` phases, and the change that locks its target. */
function takeTarget(
  { now, fresh, target }: ContinuityEvidence,
  cause: Cause,
  state: TransactionRecord['state'],
  entered: readonly string[],
  note: string = cause,
): Pick<Begin, 'transaction' | 'target'> {
  const { transaction: id } = fresh;
  const about = { target: target.target, instance: target.instance, machine: target.machine };
  const by = { actor: 'continuity', tenant: 'local' };
  const request = { kind: 'continuity', cause } as const;
  const transaction: TransactionRecord = {
    ...newTransaction({ id, ...about, operation: id, ...by, request, intakeAt: now }),
    begunAt: now,
    state,
    log: entered.map((phase, index) => ({
      phase,
      at: now,
      tookMs: index < entered.length - 1 ? 0 : null,
      note: index === 0 ? note : null,
    })),
  };
  return { transaction, target: { takenBy: id, restart: id } };
}

/** The activation prepared in advance, if there is one, and otherwise a fresh id. */
function nextLaunch(e: ContinuityEvidence, replica: Replica): Launch {
  const spare = spareFor(e, replica);
  if (spare === null) return { step: 'issued', id: e.fresh.activation };
  const minted = answerTo(e, mintOf(replica, spare));
  const document: Activation | null = minted?.outcome.ok === true ? minted.outcome.value : null;
  // In these cases the restart begins at `issued`, even with a minted spare. A program that cannot overlap is launched
  // only inside its handover, after the last launch is confirmed gone. A program that writes from its start needs the
  // lease checked first. After a sleep the state must be opened again, because a program with its own user cannot
  // create SQLite's WAL.
  return document === null || e.sleep !== undefined || standsAlone(e.plan) || runsBeforeGrant(e.plan)
    ? { step: 'issued', id: spare }
    : { step: 'minted', id: spare, document };
}
