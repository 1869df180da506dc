// The first phases of a deployment: `planned`, `materialized` and `sealed`. They turn a ref into a built and rehearsed
// release.

import {
  type AnyPlan,
  awaitsCarriedBuild,
  imagesMarkOfLaunch,
  traitsOf,
  whyIncomplete,
  withRehearsalTime,
} from '@idunn/config';
import { catalogue, type Digest, digestJson, type Refusal, refusal } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { deriveExpected, incarnationKey } from '@idunn/readiness';
import type { Planned } from '@idunn/release';
import type { SealedIncarnationRecord } from '../../records/content.ts';
import { fencedMigration } from '../../records/migration.ts';
import { type Deployable, deployableOf, imagesMarkOf } from '../../records/replica.ts';
import { type Admitted, lastServed, servedSite } from '../../records/target.ts';
import { IF_LIVE, POSSIBLE_CAUSE, type StateOf, type TransactionRecord } from '../../records/transaction.ts';
import { standsAsAdmitted } from '../checks/admitted.ts';
import { judgeClaim } from '../checks/claim.ts';
import { passContracts } from '../checks/contracts.ts';
import { awaitDisclosure } from '../checks/disclosure.ts';
import { whyNotBeside } from '../checks/graph.ts';
import { isRevoked, whySourceRevoked } from '../checks/permit.ts';
import { checkFiles, checkServingFiles, isSharedByReplicas, recordWarning } from '../checks/release-files.ts';
import { withCandidate } from '../checks/retention.ts';
import { isGated } from '../checks/strategy.ts';
import { currentVersion, needsDeployment } from '../data-version/version.ts';
import { awaitJobs } from '../jobs/interrupted.ts';
import { moved, whyNotMoved, whyNotThere } from '../machine/moving.ts';
import { foreignRow } from '../migration/cut.ts';
import { whyDrops } from '../migration/dropped.ts';
import { forecast, planMigration, rehearseMigration } from '../migration/preparing.ts';
import { whyAskFirst, whyAskUnsaved } from '../migration/questions.ts';
import { guardOfData, whyNotBackedUp, whyNoWayBack } from '../migration/undeclared.ts';
import { undoWarnings } from '../migration/undo-outlook.ts';
import { suggestRestore } from '../migration/ways-back.ts';
import { passFreeze } from '../operator/freeze.ts';
import { restoredImages } from '../operator/restore-code.ts';
import { whyNotBesideReplicas } from '../replicas/joining.ts';
import { whyNoSplit } from '../rollout/split.ts';
import { kindChanged } from '../site/flips.ts';
import { asksForNewState, beginNewState } from '../state/steps.ts';
import {
  deadlineMs,
  isPast,
  nextLookMs,
  outOfTime,
  patientUntilMs,
  plannedUntilMs,
  unplanned,
} from '../steps/deadline.ts';
import {
  conclude,
  type Decision,
  type ExtraWrite,
  enter,
  persist,
  resultAbout,
  selfEndingWait,
  wait,
} from '../steps/decision.ts';
import type { EffectShapes } from '../steps/effects.ts';
import { answerTo, can, type DeployEvidence, isGone, NOT_READ, planOf } from '../steps/evidence.ts';
import { attempt, type FallibleSteps, fail, failOn, outcomeOf, type Steps } from '../steps/steps.ts';
import { buildChoices } from './build-choices.ts';
import { endForLook, endIfWaiting, enterWithWaiting, outdatedLook, versionToGoLive, whyNoLook } from './look.ts';
import { drainAhead, pauseNote, pauseOf, pauseWarnings } from './pause.ts';
import { replayInRehearsal, replayRequests } from './replaying.ts';

/** How long a deployment of the admitted plan waits for evidence that the plan is still serving. */
const UNCHANGED_REPORT_MS = 5_000;
/** How long a deployment of the admitted plan waits for the restart of a dead replica to begin. */
const RESTART_SOON_MS = 500;

/** Caches the digests: every decision in `planned` needs the plan's digest, and a plan never changes. */
const digests = new WeakMap<AnyPlan, Digest>();

function planDigest(plan: AnyPlan): Digest {
  const digest = digests.get(plan) ?? digestJson(plan);
  digests.set(plan, digest);
  return digest;
}

/** The plan's digest, and the write that stores the plan under it. */
export function planRecord(tx: TransactionRecord, plan: AnyPlan): { digest: Digest; extra: readonly ExtraWrite[] } {
  const digest = planDigest(plan);
  const value = { schema: 'idunn.plan-record/v1', digest, target: tx.target, plan } as const;
  return { digest, extra: [{ kind: 'plan', id: digest, value }] };
}

/** `planned`: the ref becomes an exact plan. Every check that can refuse it runs before the build. */
export function* planDeployment(tx: TransactionRecord, e: DeployEvidence, ref: string | null): FallibleSteps<Decision> {
  yield* failOn(whyNotMoved(e));
  const waiting = yield* versionToGoLive(tx, e);
  const choices = buildChoices(waiting === null ? tx : { ...waiting, id: waiting.transaction });
  const { plan, explicitWaits } = yield* checkedPlan(tx, e, { ref, ...restoredImages(tx, e), ...choices });
  yield* failOn(whySourceRevoked(e, plan));
  if (!awaitsCarriedBuild(plan)) yield* failOn(whyIncomplete(plan));
  yield* failOn(whyNoLook(tx, e, plan) ?? whyNoSplit(tx, e, plan));
  if (waiting !== null) {
    const { plan: digest } = waiting.subject;
    if (!isSamePlan(plan, planOf(e, digest))) yield fail(outdatedLook(tx.target, 'the settings have changed since'));
    return enterWithWaiting(e, waiting, yield* planMigration(tx, e, planOf(e, digest), digest));
  }
  yield* beginNewState(tx, e, plan);

  const { digest, extra } = planRecord(tx, plan);
  // If the record has explicit waits and the new plan has none, an empty list clears them.
  const waits = (explicitWaits ?? e.target.explicitWaits) && { explicitWaits: explicitWaits ?? [] };
  const target = waits && { target: { ...moved(e, plan).target, ...waits } };
  const change = { ...moved(e, plan), ...target, ...(yield* planMigration(tx, e, plan, digest)) };
  return enter({ phase: 'materialized', plan: digest }, { ...unasked(plan), ...change, extra });
}

export function* recordPlanWarnings(tx: TransactionRecord, warnings: Planned['warnings']): Steps {
  if (warnings !== undefined) yield* recordWarning(tx, { warning: warnings.join('\n').slice(0, 16_000) });
}

/** Returns the requested plan once its deployment may begin. Ends the transaction if that plan is already serving. */
export function* checkedPlan(
  tx: TransactionRecord,
  e: DeployEvidence,
  planRequest: EffectShapes['plan']['asks'],
): FallibleSteps<Planned> {
  const untilMs = plannedUntilMs(tx, e);
  const { admitted } = e.target;
  if (isPast(e, untilMs)) yield fail(whyUnplanned(tx, e));
  const running = admitted === null ? {} : { running: admitted.document.activation };
  const planning = { what: 'the source and its plan', code: 'plan', untilMs, failFast: true } as const;
  const answer = yield* attempt(e, { kind: 'plan', ...planRequest, ...running }, planning);
  const { otherSecrets, warningIfLive, possibleCause, dropped, ...planned } = answer;
  const { plan, warnings } = planned;
  yield* recordPlanWarnings(tx, warnings);
  if (warningIfLive !== undefined) yield* recordPlanWarnings(tx, [IF_LIVE + warningIfLive]);
  if (possibleCause !== undefined) yield* recordPlanWarnings(tx, [POSSIBLE_CAUSE + possibleCause]);

  yield* failOn(whyNotThere(e, plan, asksForNewState(tx)));
  if (servedSite(e.target) !== null) yield fail(kindChanged(tx.target, 'a static release', 'a service'));
  if (isGated(plan) && !can(e).canGate) {
    yield fail(
      refusal(
        'gate-unsupported',
        `The driver in the binding cannot delay the start of ${tx.target} until it has the lease.`,
      ),
    );
  }
  if (plan.launch.companions !== undefined && !can(e).runsCompanions) {
    yield fail(refusal('join-unsupported', `The driver in the binding cannot run the workers of ${tx.target}.`));
  }
  if (plan.launch.jobs !== undefined && !can(e).runsJobs) {
    yield fail(refusal('join-unsupported', `The driver in the binding cannot run the jobs of ${tx.target}.`));
  }
  if (e.boundTo === undefined) yield* failOn(whyNotBesideReplicas(tx, e, plan));

  const isAdmitted = admitted !== null && !isRevoked(e, admitted.build) && isSamePlan(plan, planOf(e, admitted.plan));
  // Restored data, or data with a different schema, may be waiting for this deployment to migrate it.
  const isRestored = tx.request.kind === 'up' && needsDeployment(currentVersion(e), plan);
  const isOtherData = isRestored || foreignRow(e, plan) !== undefined;
  if (isAdmitted && otherSecrets !== true && !asksForNewState(tx) && !isOtherData)
    yield* endIfUnchanged(tx, e, admitted, untilMs);
  yield* failOn(whyNotBeside(tx, e, plan) ?? whyDrops(tx, plan, true, dropped));

  const claim = judgeClaim(tx, e, plan);
  if (claim.kind === 'refused') yield fail(claim.why);
  if (claim.kind === 'unknown') {
    if (traitsOf(plan.state).hasServer) yield* awaitServer(tx, e);
    yield wait(claim.because, 'idunn doctor', { untilMs, wakeAtMs: nextLookMs(e), incident: 'claim-unreadable' });
  }
  // Reuse the admitted plan for restored data. Otherwise `--ref` would make the live commit a second release, and the
  // next rollback would go to the same code.
  return isAdmitted && isRestored ? { ...planned, plan: planOf(e, admitted.plan) } : planned;
}

/**
 * How long planning waits for the database server. The time covers a restart of the server. It is no longer, because a
 * wrong URL or a stopped server needs the operator, who should hear of it soon.
 */
const SERVER_PATIENCE_MS = 5_000;

function* awaitServer(tx: TransactionRecord, e: DeployEvidence): FallibleSteps {
  const { claim, machine } = e;
  if (claim.kind !== 'unknown' || claim === NOT_READ || (machine && machine.standing !== 'attached')) return;
  const untilMs = tx.clock.startedAt.monotonicMs + SERVER_PATIENCE_MS;
  const what = `the database of ${tx.target}`;
  if (!isPast(e, untilMs)) yield wait(what, 'idunn doctor', { untilMs, wakeAtMs: nextLookMs(e) });
  const remedy = 'Start the server, or correct its URL with idunn secret set. idunn doctor checks both.';
  yield fail(refusal('claim-unreadable', `Idunn cannot use ${what}: ${claim.because}.`, { remedy }));
}

/** Compares two plans, ignoring whether the commit was named directly or selected as the head of a ref. */
export function isSamePlan(plan: AnyPlan, admitted: AnyPlan): boolean {
  const { commit, selection } = admitted.source;
  if (plan.source.commit !== commit) return false;
  const normalized = plan.source.selection === selection ? plan : { ...plan, source: { ...plan.source, selection } };
  return planDigest(normalized) === planDigest(admitted);
}

const whyUnplanned = (tx: TransactionRecord, e: DeployEvidence): Refusal =>
  e.answers['plan']?.outcome.ok === true && e.claim.kind === 'unknown' && e.claim.because !== ''
    ? refusal('claim-unreadable', `The owner claim: ${e.claim.because}.`)
    : unplanned(tx.target, e);

/** Warns the operator that the program will run without something that the binding offers. */
export const unasked = ({ unasked: names }: AnyPlan): { readonly note?: string } =>
  names === undefined ? {} : { note: `${MARKS.unasked} for by the recipe: ${names.join(', ')}`.slice(0, 512) };

/**
 * Ends the transaction as `unchanged` if the admitted plan still serves, and waits if that plan is restarting. If the
 * restart is held, is delayed or takes too long, the deployment goes on, and later makes it yield.
 */
function* endIfUnchanged(tx: TransactionRecord, e: DeployEvidence, admitted: Admitted, untilMs: number | null): Steps {
  yield* endIfWaiting(tx, e);
  if (e.isTakingOff === true) {
    // The drain may outlast this phase's deadline, which would leave nothing serving. So the phase's clock restarts
    // whenever half of its time has passed.
    const isHalfOver = untilMs !== null && isPast(e, (tx.clock.startedAt.monotonicMs + untilMs) / 2);
    if (isHalfOver) yield persist(tx.state, { clock: 'restart' });
    yield selfEndingWait('the live version to stop', 'it ends by itself', { wakeAtMs: nextLookMs(e) });
  }

  const status = standsAsAdmitted(e, admitted);
  if (status === 'stands') yield conclude(tx.state, 'unchanged', resultAbout(admitted, null));
  const limitMs = tx.clock.startedAt.monotonicMs + (status === 'unknown' ? UNCHANGED_REPORT_MS : RESTART_SOON_MS);
  const briefly = { untilMs: limitMs, wakeAtMs: e.now.monotonicMs + 50 };
  const restart = selfEndingWait('the restart of the live version', 'it ends by itself', briefly);
  const patientMs = patientUntilMs(tx);
  if (status === 'fallen' && e.target.restart !== null && !isPast(e, patientMs))
    yield { ...restart, untilMs: patientMs };
  if (isPast(e, limitMs)) return;
  if (status === 'unknown') yield wait('the status of the live version', 'idunn status', briefly);
  if (isGone(e, admitted.document.activation)) yield restart;
}

/** `materialized`: Idunn writes the exact tree into a staging directory. */
export function* materialize(
  tx: TransactionRecord,
  e: DeployEvidence,
  { plan }: StateOf<'materialized'>,
): FallibleSteps<Decision> {
  const untilMs = deadlineMs(tx, 'materialized', planOf(e, plan));
  if (isPast(e, untilMs)) {
    yield fail(outOfTime('The source and its inputs were not fetched in time.', planOf(e, plan), 'materializeMs'));
  }
  const what = 'the exact tree and its pinned inputs';
  yield* attempt(e, { kind: 'materialize', plan }, { what, code: 'tree', untilMs, failFast: true });
  return enter({ phase: 'sealed', plan, subject: null });
}

/**
 * `sealed`: Idunn builds and rehearses the release. Only the publication waits for the observer and for a freeze to
 * lift (I8).
 */
export function* seal(tx: TransactionRecord, e: DeployEvidence, state: StateOf<'sealed'>): FallibleSteps<Decision> {
  const { subject } = state;
  if (subject === null) return yield* build(tx, e, state);
  yield* passSealedFiles(tx, e, subject);
  const { migration } = tx;
  const plan = planOf(e, subject.plan);
  // With `comparesEveryRelease`, the rehearsal comes first: `passContracts` needs its findings about the database.
  if (migration !== undefined && traitsOf(plan.state).comparesEveryRelease)
    yield* rehearseMigration(tx, e, subject, migration);
  const contractNote = yield* passContracts(tx, e, subject);
  // The rehearsal of a migration includes the start on the migrated copy.
  if (migration !== undefined) yield* rehearseMigration(tx, e, subject, migration);
  const foreignMs = migration === undefined ? yield* rehearse(tx, e, subject) : 0;
  const replayed = yield* replayRequests(tx, e, subject);
  yield* endForLook(tx, e, subject, replayed);

  yield* awaitObserverUp(e);
  yield* awaitDisclosure(e, null);
  const freeze = yield* passFreeze(tx, e, 'sealed');

  const isMeasured = migration?.database?.untried === undefined;
  const measuredMs = migration?.expectedGapMs ?? (plan.rehearsal === null || !isMeasured ? null : foreignMs);
  const pause = pauseOf(tx, e, plan, measuredMs);
  const drainedMs = yield* drainAhead(e, plan, pause);
  if (tx.request.kind === 'up') yield* awaitJobs(tx, e);

  const fenced = fencedMigration(tx);
  const migrationNote = migration?.commandSkipped ? MARKS.commandSkipped : isMeasured && fenced && forecast(fenced);
  const notes = [replayed?.note, contractNote, migrationNote, pause && pauseNote(pause), ...undoWarnings(tx)];
  const note = notes.filter(Boolean).join('; ');
  const rehearsed = answerTo(e, { kind: 'rehearse', subject })?.outcome;
  const warnings = [
    ...((rehearsed?.ok === true && rehearsed.value.warnings) || []),
    ...(replayed?.warnings ?? []),
    ...pauseWarnings(e, plan),
  ];
  const notices = { note: note || undefined, ...(pause && { pause }), ...(warnings.length > 0 && { warnings }) };
  const waitedMs = foreignMs + drainedMs + (replayed?.tookMs ?? 0);
  return enter({ phase: 'expected-published', subject }, { freeze, foreignMs: waitedMs, ...notices });
}

/**
 * Checks the release's files against its seal. A rollback, a further replica, an arrival and a version that has waited
 * need the check, because their release was sealed earlier (I2).
 */
function* passSealedFiles(tx: TransactionRecord, e: DeployEvidence, subject: Deployable): FallibleSteps {
  if (tx.request.kind === 'up' && tx.request.goLive === undefined) return;
  const files = yield* checkFiles(e, subject, planOf(e, subject.plan), tx.id);
  if (!files.ok) return yield fail(files.refusal);
  yield* recordWarning(tx, files.value);
}

/**
 * After secrets change, the serving plan is sealed again. Refuse if that would move added files away from the running
 * program (I7).
 */
function* passServingFiles(tx: TransactionRecord, e: DeployEvidence, digest: Digest): FallibleSteps {
  const { admitted } = e.target;
  if (admitted?.plan !== digest || isGone(e, admitted.document.activation)) return;
  const plan = planOf(e, digest);
  const added = yield* checkServingFiles(e, admitted, plan, tx.id);
  if (!added.ok || added.value === null) return;
  const { target } = plan;
  const commands = isSharedByReplicas(e, admitted, plan) ? `down ${target} and idunn up` : 'restart';
  const remedy = `Run idunn ${commands} ${target}. Idunn then sets added files aside, and reads the secrets again.`;
  yield fail(refusal('release-altered', `${added.value}, and its program still runs.`, { remedy }));
}

function* build(tx: TransactionRecord, e: DeployEvidence, state: StateOf<'sealed'>): FallibleSteps<Decision> {
  const plan = planOf(e, state.plan);
  const untilMs = deadlineMs(tx, 'sealed', plan);
  if (isPast(e, untilMs)) yield fail(outOfTime('The build did not finish in time.', plan, 'sealMs'));
  yield* passServingFiles(tx, e, state.plan);
  const what = 'the build';
  const sealing = { what, code: 'seal', untilMs, failFast: true } as const;
  const sealed = yield* attempt(e, { kind: 'seal', plan: state.plan }, sealing);
  const { release, stepsMs, caveat } = sealed;
  const warnings = caveat && { warnings: [lastServed(e.target) === null ? caveat : POSSIBLE_CAUSE + caveat] };
  const expected = deriveExpected({ plan, planDigest: state.plan, sealed: release });
  if (!expected.ok) return yield fail(expected.refusal);

  const incarnation = incarnationKey(expected.value);
  const value: SealedIncarnationRecord = {
    schema: 'idunn.incarnation/v1',
    incarnation,
    target: tx.target,
    plan: state.plan,
    expected: expected.value,
    release,
    transaction: tx.id,
    sealedAt: e.now,
  };
  const target = withCandidate(e.target, release.release, plan);
  return persist(
    {
      ...state,
      subject: deployableOf({
        ...release,
        ...imagesMarkOf({ imagesMark: imagesMarkOfLaunch(plan.launch) }),
        plan: state.plan,
        incarnation,
      }),
    },
    { foreignMs: stepsMs, extra: [{ kind: 'incarnation', id: incarnation, value }], target, ...warnings },
  );
}

/**
 * Tries a gated program on a copy of its state, so that no incumbent is stopped for a build that cannot start (I7).
 * Returns the milliseconds that the program took to start.
 */
function* rehearse(tx: TransactionRecord, e: DeployEvidence, subject: Deployable): FallibleSteps<number> {
  const explicit = e.target.explicitWaits;
  const plan = withRehearsalTime(planOf(e, subject.plan), explicit);
  // With `comparesEveryRelease`, only an already admitted release has no migration, so it needs no rehearsal here.
  if (plan.rehearsal === null || traitsOf(plan.state).comparesEveryRelease) return 0;
  const { asks, moreMs } = replayInRehearsal(tx, e, subject);
  const sealMs = deadlineMs(tx, 'sealed', plan);
  const untilMs = sealMs === null ? null : sealMs + moreMs;
  // A passed rehearsal stays valid, however long the later steps wait.
  if (e.answers['rehearse']?.outcome.ok !== true && isPast(e, untilMs)) {
    yield fail(outOfTime('The rehearsal did not end in time.', plan, 'sealMs'));
  }

  const seconds = Math.round(plan.rehearsal.timeoutMs / 1_000);
  const what = `the rehearsal on a copy of the state; the build is refused unless it is healthy within ${seconds} s`;
  const effect = { kind: 'rehearse', subject, explicit, ...asks, ...guardOfData(tx, e, subject) } as const;
  const outcome = yield* outcomeOf(e, effect, { what, code: 'rehearsal', untilMs, failFast: true });
  if (!outcome.ok) return yield fail(suggestRestore(outcome.refusal, e.target, subject));
  yield* failOn(whyAskFirst(tx, e, subject, outcome.value) ?? whyAskUnsaved(tx, e, subject, outcome.value));
  yield* failOn(whyNotBackedUp(tx, outcome.value.whyNoBackup) ?? whyNoWayBack(tx, outcome.value.breaksOld));
  return outcome.value.tookMs;
}

function* awaitObserverUp(e: DeployEvidence): Steps {
  if (e.observer.kind === 'seen') return;
  const [why, remedy] =
    e.observer.kind === 'unknown'
      ? [e.observer.because, catalogue['observer-unreachable'].remedy]
      : ['it is not running yet', 'idunn status shows the observer; Idunn starts it'];
  const code = e.observer.kind === 'absent' ? 'observer-start' : undefined;
  yield wait(`the observer: ${why}`, remedy, { code, wakeAtMs: nextLookMs(e) });
}
