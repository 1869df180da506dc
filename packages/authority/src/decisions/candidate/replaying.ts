import {
  checksMs,
  checksOf,
  codeVersionOf,
  differsOnlyInDomains,
  neededNoCopy,
  pinnedRef,
  traitsOf,
  withRehearsalTime,
} from '@idunn/config';
import { digestJson, questionsOf } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { checksNotRun } from '../../ports/check-result.ts';
import { REPLAY_MS, type ReplaySummary } from '../../ports/replay-port.ts';
import type { Deployable } from '../../records/replica.ts';
import { lastServed, type TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { isFarRollback } from '../checks/far-rollback.ts';
import { admissionsOf } from '../checks/retention.ts';
import { recordedVersion } from '../data-version/version.ts';
import { bringsOtherCode, whyAskUncompared } from '../migration/questions.ts';
import { suggestRestore } from '../migration/ways-back.ts';
import { goesBack } from '../operator/restore-code.ts';
import { selfEndingWait } from '../steps/decision.ts';
import type { EffectOf, ReplayAsks } from '../steps/effects.ts';
import { can, type DeployEvidence, isRunning, planOf } from '../steps/evidence.ts';
import { ask, type FallibleSteps, fail } from '../steps/steps.ts';
import { asksForLook } from './look.ts';

/**
 * The version with which a build is compared. People often stop a service to upgrade it, so that may be the last one of
 * a service that is down. Nothing may block whoever has stopped it to restore data, or to start recent code again.
 */
function versionToCompare(tx: TransactionRecord, e: DeployEvidence, subject: Deployable): Deployable | null {
  const { admitted, down, restoredAt, cut } = e.target;
  if (admitted !== null || !down?.last || down.left || e.plans[down.last.plan] === undefined) return admitted;
  const isRestored = (restoredAt?.wallMs ?? -Infinity) >= down.at.wallMs;
  const isKnown = (goesBack(tx, recordedVersion(e)) || hasServed(e.target, subject)) && !isFarRollback(tx, e, subject);
  // A stranded build was never admitted. It is no baseline, and no rollback could start it after a stop.
  const wasAdmitted = admissionsOf(e.target).some(({ release }) => release === down.last?.release);
  return isRestored || !wasAdmitted || cut !== undefined || isKnown ? null : down.last;
}

const hasServed = (target: TargetRecord, subject: Deployable): boolean =>
  [lastServed(target), ...admissionsOf(target)].some((one) => one && codeVersionOf(one) === codeVersionOf(subject));

/**
 * Whether new code meets data without a version to compare with, as after a restore. Its own run on a copy still shows
 * what it deletes. The last version is no control there: it may be what made the restore necessary.
 */
function isJudgedAlone(tx: TransactionRecord, e: DeployEvidence, subject: Deployable): boolean {
  const { down, restoredAt } = e.target;
  if (tx.request.kind !== 'up' || versionToCompare(tx, e, subject) !== null || down?.left) return false;
  if (planOf(e, subject.plan).state === null || goesBack(tx, recordedVersion(e))) return false;
  const isRestored = restoredAt !== undefined && restoredAt.wallMs >= (down?.at.wallMs ?? -Infinity);
  const wasInUse = lastServed(e.target) !== null && admissionsOf(e.target).length > 0;
  const meetsData = isRestored || (wasInUse && !hasServed(e.target, subject));
  return meetsData && bringsOtherCode(tx, e, subject);
}

/**
 * Returns the replay's effect, `'new-data'` if the build begins with new data and so cannot be replayed, or `null` if
 * no replay applies. A restart and a rollback to the previous release are the way out of trouble, so no replay may
 * block them.
 */
function replayEffect(
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
): EffectOf<'replay'> | 'new-data' | null {
  const { request, migration } = tx;
  const isAlone = isJudgedAlone(tx, e, subject);
  const old = isAlone ? subject : versionToCompare(tx, e, subject);
  const up = request.kind === 'up' ? request : null;
  if (up === null && !isFarRollback(tx, e, subject)) return null;
  if (old === null || can(e).replays !== true || e.isResuming) return null;
  const [livePlan, plan] = [planOf(e, old.plan), planOf(e, subject.plan)];
  // A change of settings arrives as an `up` of the live commit and images. It is replayed like a commit, because a
  // wrong password often breaks only the pages that use the database.
  const changesSettings = !isAlone && up?.ref === pinnedRef(livePlan) && subject.imagesMark === old.imagesMark;
  // A plan holds no secret's value. If it differs only in the binding's text, a secret may still have changed.
  const changesDomains = digestJson(plan.route) !== digestJson(livePlan.route) && differsOnlyInDomains(livePlan, plan);
  if (changesSettings && changesDomains) return null;
  // A replay would make the copy that the rehearsal avoided, only to try the containers that serve.
  if (changesSettings && neededNoCopy(migration?.database)) return null;
  // Without a website there are no requests, but a rehearsal still has data and processes to compare.
  const hasWebsite = plan.route?.protocol === 'http';
  const hasChecks = up !== null && checksOf(plan.launch).length > 0;
  if (!hasWebsite && !hasChecks && plan.rehearsal === null) return null;
  if (up?.newState === true || migration?.kind === 'fresh-root') return hasWebsite || hasChecks ? 'new-data' : null;
  const live = { plan: old.plan, release: old.release };
  const asks = { subject, live, migrations: migration?.migrations ?? [], from: migration?.from };
  const isRestart = changesSettings && !traitsOf(plan.state).keepsUnchanged;
  return {
    kind: 'replay',
    ...asks,
    ...(isRestart && { isRestart }),
    ...(isAlone ? { isAlone } : e.target.admitted === null && { wasDown: true }),
  };
}

/**
 * Asks the rehearsal to send the replay's requests too, and adds time for them and for a second try. This is skipped
 * where the rehearsal compares a database before and after, because the requests' writes would count as a migration.
 */
export function replayInRehearsal(
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
): { readonly asks: { readonly replay?: ReplayAsks }; readonly moreMs: number } {
  const replay = replayEffect(tx, e, subject);
  const { rehearsal, state, launch } = withRehearsalTime(planOf(e, subject.plan), e.target.explicitWaits);
  const { comparesEveryRelease, keepsUnchanged } = traitsOf(state);
  if (replay === null || replay === 'new-data' || rehearsal === null || (comparesEveryRelease && !keepsUnchanged))
    return { asks: {}, moreMs: 0 };
  return { asks: { replay }, moreMs: REPLAY_MS + 2 * rehearsal.timeoutMs + checksMs({ launch, rehearsal }) };
}

/** Says what a deployment goes without if it has no version to compare. Its rehearsal shows only that it starts. */
function warningsWithoutComparison(tx: TransactionRecord, e: DeployEvidence, subject: Deployable): readonly string[] {
  const plan = planOf(e, subject.plan);
  const checks = checksOf(plan.launch);
  if (lastServed(e.target) === null) return checksNotRun(checks, 'Idunn runs checks from the second deployment on');
  if (hasServed(e.target, subject) || goesBack(tx, recordedVersion(e))) return [];
  const isComparable = plan.route?.protocol === 'http' || plan.rehearsal !== null;
  const notCompared =
    'The new version was not compared with the old one, which may not run on this data. ' +
    'Lost data or broken pages would not have stopped it.';
  return [...(isComparable ? [notCompared] : []), ...checksNotRun(checks, 'no version was live')];
}

/** `sealed`: a new build answers real requests on a copy, while the incumbent serves (I7). */
export function* replayRequests(
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
): FallibleSteps<ReplaySummary | null> {
  const effect = replayEffect(tx, e, subject);
  const checks = checksOf(planOf(e, subject.plan).launch);
  const notTried = (because: string): ReplaySummary => ({
    note: MARKS.notReplayed + because,
    warnings: checksNotRun(checks, because),
  });
  if (tx.request.kind === 'up' && effect === null && versionToCompare(tx, e, subject) === null) {
    const warnings = warningsWithoutComparison(tx, e, subject);
    return warnings.length === 0 ? null : { note: '', warnings };
  }
  if (effect === null) return null;
  if (effect === 'new-data') return notTried('it begins with new data');
  // This wait needs no deadline, because each part of a replay has its own time limit.
  if (isRunning(e, effect)) {
    yield planOf(e, subject.plan).route?.protocol === 'http'
      ? selfEndingWait('real requests on a copy', 'it ends by itself', { code: 'replay' })
      : selfEndingWait('the comparison with the live version on a copy', 'it ends by itself', { code: 'rehearsal' });
  }
  const { outcome } = yield* ask(e, effect);
  if (outcome.ok || outcome.refusal.code !== 'rehearsal-failed') {
    const because = outcome.ok ? outcome.value.whyNotCompared : outcome.refusal.reason;
    const question = because === undefined ? null : whyAskUncompared(tx, e, subject, because.replace(/\.$/, ''));
    if (question !== null) return yield fail(question);
    return outcome.ok ? outcome.value : notTried(outcome.refusal.reason);
  }
  const { reason } = outcome.refusal;
  if (tx.request.kind === 'rollback' && questionsOf(outcome.refusal).length === 0) {
    const { remedy } = suggestRestore(outcome.refusal, e.target, subject);
    return yield fail({ ...outcome.refusal, remedy: [...new Set([remedy, outcome.refusal.remedy])].join(' ') });
  }
  // A person may look at a version that the findings would stop.
  return asksForLook(tx) ? { note: '', warnings: [reason], stoppedBy: reason } : yield fail(outcome.refusal);
}
