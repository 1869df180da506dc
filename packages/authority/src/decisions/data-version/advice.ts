import {
  codeVersionOf,
  codeVersionOfPlan,
  commitOfVersion,
  markOfVersion,
  type Plan,
  pinnedRef,
  versionBeside,
} from '@idunn/config';
import type { Refusal } from '@idunn/kernel';
import type { DataVersion } from '../../records/data-version.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { Decision } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { currentVersion, isBehindData, migratesInDeployment, needsDeployment, servedCode } from './version.ts';

export type DataAdvice = Pick<Refusal, 'reason' | 'remedy'>;

interface AdvisedService {
  readonly target: string;
  readonly isPackage: boolean;
}

/**
 * What to do if the live build may not fit the data; `null` if nothing suggests that. Each suggested command names its
 * commit, because the head of the branch may be the very commit that caused the restore.
 */
export function adviceOn(version: DataVersion, live: Plan): DataAdvice | null {
  if (!needsDeployment(version, live)) return null;
  const { revision, migratedBy, lacks } = version;
  const { target, source } = live;
  const liveCommit = `the live commit ${source.commit.slice(0, 12)}`;
  const migrate = howToMigrate(live);
  if (revision === null || migratedBy.length === 0) {
    return { reason: `It is unknown whether the restored data has the migrations of ${liveCommit}.`, remedy: migrate };
  }
  const liveCode = codeVersionOfPlan(live);
  const belongs = `The restored data belongs to commit ${versionBeside(revision, liveCode)}`;
  // If the data belongs to other images, suggest `--with-code`: deploying the commit would keep the live images.
  const matchingCodeCommand =
    markOfVersion(revision) === markOfVersion(liveCode)
      ? commandToDeploy({ target, isPackage: live.package !== undefined }, revision)
      : `idunn restore ${target} --with-code`;
  // The operator has gone back from the data's commit, probably for a reason. So suggest that commit only last.
  if (migratedBy[0] === revision && migratedBy.includes(liveCode) && !lacks.includes(liveCode)) {
    return {
      reason: `${belongs}, and keeps any migration that came after ${liveCommit}.`,
      remedy: `If ${target} works, do nothing. Otherwise restore an earlier backup, or run: ${matchingCodeCommand}`,
    };
  }
  if (!lacks.includes(liveCode)) {
    return {
      reason: `${belongs}, not to ${liveCommit}.`,
      remedy: `To deploy its own commit, run: ${matchingCodeCommand}`,
    };
  }
  return {
    reason: `${belongs}, and ${liveCommit} has not migrated it.`,
    remedy: `${migrate} ; to run the code that belongs to it: ${matchingCodeCommand}`,
  };
}

/**
 * Warns about a backup that was taken after a rollback. The backup names the commit that served, but not whether that
 * commit worked on data that a later commit had migrated.
 */
export function adviceIfBehind(service: AdvisedService, version: DataVersion, commit: string): DataAdvice | null {
  const [later] = version.migratedBy;
  if (later === undefined || !isBehindData(version, commit)) return null;
  const name = `commit ${commit.slice(0, 12)}`;
  const laterName = `commit ${versionBeside(later, commit)}`;
  const forward = commandToDeploy(service, later) + forNewerImages(later, commit);
  return {
    reason: `This backup is from after a rollback to ${name}, and keeps any migration of ${laterName}.`,
    remedy: `If ${name} fails on it, restore an earlier backup, or run: ${forward}`,
  };
}

/**
 * Suggests a deployment when a rollback fails on a copy of restored data. The data may merely lack that commit's
 * migrations, and a rollback runs no migrations.
 */
export function suggestMigration(tx: TransactionRecord, e: DeployEvidence, decision: Decision): Decision {
  if (tx.request.kind !== 'rollback' || decision.kind !== 'persist') return decision;
  const { state } = decision;
  if (state.phase !== 'aborting' || state.subject === null) return decision;
  const { why, subject } = state;
  const isBroken = why.code === 'contract-breaking' && (tx.migration?.database?.breaksNew.length ?? 0) > 0;
  if (!isBroken && why.code !== 'rehearsal-failed' && why.code !== 'migration-rehearsal-failed') return decision;
  const { lacks, migratedBy } = currentVersion(e);
  const plan = planOf(e, subject.plan);
  const code = codeVersionOf(subject);
  if (migratedBy.length === 0 || !lacks.includes(code) || !migratesInDeployment(plan)) return decision;
  const migrate = howToMigrate(plan) + forNewerImages(code, servedCode(e.target) ?? code);
  const remedy = `That commit has not migrated the restored data. ${migrate}`;
  return { ...decision, state: { ...state, why: { ...why, remedy } } };
}

/**
 * The command that makes the commit live. A package needs a rollback, because a registry finds a package only by its
 * tag or digest.
 */
const commandToDeploy = ({ target, isPackage }: AdvisedService, commit: string): string =>
  isPackage ? `idunn rollback ${target} --to ${commit}` : `idunn up ${target} --ref ${commitOfVersion(commit)}`;

/** Adds `--no-cache` if other images are wanted. Without that option, a deployment keeps the live images. */
const forNewerImages = (wanted: string, live: string): string =>
  markOfVersion(wanted) === markOfVersion(live) ? '' : ' --no-cache';

const howToMigrate = (plan: Plan): string => `To migrate it, run: idunn up ${plan.target} --ref ${pinnedRef(plan)}`;
