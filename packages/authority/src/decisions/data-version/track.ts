// Follows the version of a target's data through the decisions that change it.

import { codeVersionOf, codeVersionOfPlan, containersOf, type Plan } from '@idunn/config';
import { canonicalJson } from '@idunn/kernel';
import { isFurther } from '../../model/replica-name.ts';
import { COMMITS_LIMIT, type DataVersion, type DataVersionRecord } from '../../records/data-version.ts';
import { breaksIncumbent, onlyReindexes, overlapsAfterGrant } from '../../records/migration.ts';
import { isMove } from '../../records/move.ts';
import { lastServed, onDuty, type TargetRecord } from '../../records/target.ts';
import { isShared, type TransactionRecord } from '../../records/transaction.ts';
import { restoresPath } from '../operator/restore-path.ts';
import type { Decision, Persist } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { adviceIfBehind, adviceOn, type DataAdvice } from './advice.ts';
import {
  arrivedVersion,
  asOf,
  currentVersion,
  migratesInDeployment,
  recordedVersion,
  servedCode,
  UNKNOWN_VERSION,
  withMigrations,
} from './version.ts';

/** Adds the data's next version to a decision's write, so that no crash can separate the two (I6). */
export function withDataVersion(tx: TransactionRecord, e: DeployEvidence, decision: Decision): Decision {
  if (decision.kind !== 'persist' || isFurther(tx.target) || tx.request.kind === 'remove') return decision;
  const after = { ...e.target, ...decision.target };
  const version = nextVersion(tx, e, decision, after);
  const recorded = recordedVersion({ ...e, target: after });
  if (version === recorded || canonicalJson(version) === canonicalJson(recorded)) return decision;
  const value: DataVersionRecord = { schema: 'idunn.data-version/v1', target: tx.target, asOf: asOf(after), version };
  const extra = [...(decision.extra ?? []), { kind: 'data-version', id: tx.target, value } as const];
  const advice = adviceAfter(tx, e, decision, version);
  const warning = advice && { warnings: [...(decision.warnings ?? []), `${advice.reason}\n${advice.remedy}`] };
  return { ...decision, extra, ...warning };
}

/** Advises the operator after a restore or a rollback, because either may leave code and data that do not fit. */
function adviceAfter(
  tx: TransactionRecord,
  e: DeployEvidence,
  decision: Persist,
  version: DataVersion,
): DataAdvice | null {
  const isRestore = isRestored(tx, decision);
  if ((!isRestore && tx.request.kind !== 'rollback') || decision.cut?.transaction === tx.id) return null;
  const live = onDuty({ ...e.target, ...decision.target });
  const advice = live && adviceOn(version, planOf(e, live.plan));
  const starting = decision.followedBy ? version.revision : live && codeVersionOf(live);
  if (advice !== null || !isRestore || starting === null) return advice;
  const served = lastServed(e.target);
  const isPackage = served !== null && e.plans[served.plan]?.package !== undefined;
  return adviceIfBehind({ target: tx.target, isPackage }, version, starting);
}

const isRestored = ({ request }: TransactionRecord, { result }: Persist): boolean =>
  request.kind === 'restore' && result?.outcome === 'done';

function nextVersion(tx: TransactionRecord, e: DeployEvidence, decision: Persist, after: TargetRecord): DataVersion {
  const recorded = recordedVersion(e);
  if (decision.restore !== undefined) return { ...recorded, restore: decision.restore };
  if (isRestored(tx, decision) && tx.state.phase === 'stopping') {
    // The restore of one path records a version with its intent only if it changes the data's version.
    return restoresPath(tx) && recorded.restore?.transaction !== tx.id ? recorded : afterRestore(tx, e);
  }
  if (tx.request.kind === 'arrive') return arrivedVersion(tx.request.version);
  if (bringsOtherData(tx, e, decision)) return UNKNOWN_VERSION;

  const started = onDuty(after);
  if (started !== null && started.document.activation !== onDuty(e.target)?.document.activation) {
    const plan = planOf(e, started.plan);
    if (plan.state === null) return UNKNOWN_VERSION;
    const before = onDuty(e.target);
    const isOtherCode = before === null || codeVersionOf(started) !== codeVersionOf(before);
    const isDeployed = after.admitted?.transaction === tx.id || isOtherCode;
    if (isDeployed) return { ...afterDeployment(tx, currentVersion(e), plan), ...brokenBy(tx, e, plan) };
    if (tx.state.phase !== 'returning') return afterRestart(recorded, plan);
  }

  const candidate = tx.request.kind === 'up' ? candidateCommit(tx) : undefined;
  if (candidate === undefined) return recorded;
  if (decision.cut?.transaction === tx.id && recorded.migration?.transaction !== tx.id) {
    return { ...currentVersion(e), migration: { transaction: tx.id, revision: candidate } };
  }
  // A failed deployment may leave its migration in the data, on which the old build then serves.
  return decision.result === undefined ? recorded : asIfAborted(recorded, tx);
}

/** Adds the migrations that a deployment leaves in the data if it ends without going live. */
export function asIfAborted(version: DataVersion, tx: TransactionRecord): DataVersion {
  if (tx.request.kind !== 'up' || !(hasMigrationRun(tx) || migratesAsCanary(tx))) return version;
  const subject = 'subject' in tx.state ? tx.state.subject : null;
  const candidate = subject === null ? candidateCommit(tx) : codeVersionOf(subject);
  return candidate === undefined ? version : withMigrations(version, candidate);
}

/** Whether the decision is a move, a takeover or `--new-state`. The records know nothing of the data's past then. */
function bringsOtherData({ id, request }: TransactionRecord, e: DeployEvidence, { target, result }: Persist): boolean {
  const beginsState = target?.state?.begun?.transaction === id && e.target.state?.begun?.transaction !== id;
  return beginsState || isMove(request) || (request.kind === 'takeover' && result?.outcome === 'done');
}

function candidateCommit({ state }: TransactionRecord): string | undefined {
  if (state.phase === 'returning') return codeVersionOf(state.candidate.subject);
  if (state.phase === 'aborting') return state.subject === null ? undefined : codeVersionOf(state.subject);
  return 'passage' in state ? codeVersionOf(state.passage.successor.subject) : undefined;
}

/** Whether the migration's programs have succeeded on the live data, and no backup has undone that. */
const hasMigrationRun = ({ migration }: TransactionRecord): boolean =>
  migration !== undefined && migration.tookMs !== null && ['ran', 'migrated', 'proven'].includes(migration.step);

/** A canary's one-off programs run as it starts, long before any handover. No abort undoes what they have done. */
const migratesAsCanary = (tx: TransactionRecord): boolean =>
  isShared(tx) && overlapsAfterGrant(tx) && (tx.migration?.migrations.length ?? 0) > 0;

/**
 * Returns the version of restored data, which is the backup's version. Its `lacks` lists every commit that is newer
 * than the last one to have migrated both the backup and the replaced data.
 */
function afterRestore(tx: TransactionRecord, e: DeployEvidence): DataVersion {
  const before = currentVersion(e);
  // The backup's version may be missing, if an older Idunn recorded the restore's intent.
  const restore = before.restore?.transaction === tx.id ? before.restore : undefined;
  const { revision, migratedBy } = restore ?? UNKNOWN_VERSION;
  const live = servedCode(e.target);

  const listed = [...before.lacks, ...before.migratedBy];
  const commits = live === undefined || listed.includes(live) ? listed : [live, ...listed];
  const lastSharedIndex = commits.findIndex((commit) => migratedBy.includes(commit));
  const newer = lastSharedIndex === -1 ? commits : commits.slice(0, lastSharedIndex);
  // If the backup lists no migrations, its own commit stays in `lacks`: that commit may have run on data that it had
  // not migrated.
  const lacks = newer.filter((commit) => commit !== revision || migratedBy.length === 0).slice(0, COMMITS_LIMIT);
  return { revision, migratedBy, lacks, ...(restore && { restore }) };
}

/**
 * The data's version after a deployment or a rollback. A rollback runs no migration, so it does not make restored data
 * belong to a commit whose migrations the data lacks.
 */
export function afterDeployment(tx: TransactionRecord, version: DataVersion, plan: Plan): DataVersion {
  const { request, migration } = tx;
  const commit = codeVersionOfPlan(plan);
  const hasSteps = migration !== undefined && (migration.migrations.length > 0 || migration.commandSkipped === true);
  const hasMigrated = request.kind === 'up' && (hasSteps || plan.transition?.everyRelease === undefined);
  if (migration?.kind === 'fresh-root') return { ...withMigrations(UNKNOWN_VERSION, commit), revision: commit };
  if (hasMigrated) return { ...withMigrations(version, commit), revision: commit };
  const isLacking = version.lacks.includes(commit) && version.revision !== commit;
  return isLacking ? afterRestart(version, plan) : { ...version, revision: commit };
}

/** The commit that served until this deployment, if it failed on the migrated copy. */
function brokenBy({ migration }: TransactionRecord, e: DeployEvidence, plan: Plan): Pick<DataVersion, 'breaks'> {
  const old = servedCode(e.target);
  const isBroken = migration !== undefined && breaksIncumbent(migration) && !onlyReindexes(migration.database);
  return isBroken && old !== undefined && old !== codeVersionOfPlan(plan) ? { breaks: old } : {};
}

/** A start on restored data changes its version only if the build migrates when it starts. */
function afterRestart(version: DataVersion, plan: Plan): DataVersion {
  const commit = codeVersionOfPlan(plan);
  if (!version.lacks.includes(commit)) return version;
  if (!migratesInDeployment(plan)) return { ...withMigrations(version, commit), revision: commit };
  // Containers without a one-off among them may migrate at their start, or in a container that a restart skips. Idunn
  // cannot tell which, so `migratedBy` becomes unknown.
  const containers = containersOf(plan.launch);
  const isInDoubt = containers.length > 0 && containers.every(({ role }) => role !== 'one-off');
  return isInDoubt ? { ...version, revision: commit, migratedBy: [] } : version;
}
