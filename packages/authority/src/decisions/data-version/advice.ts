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
 * What to do if the live build may not fit the data; `null` if nothing suggests that. Each command names its commit,
 * because the head of the branch may be the one that the operator has fled from.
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
  // A deployment of the commit alone would keep the live images.
  const ownCode =
    markOfVersion(revision) === markOfVersion(liveCode)
      ? commandToDeploy({ target, isPackage: live.package !== undefined }, revision)
      : `idunn restore ${target} --with-code`;
  if (!lacks.includes(liveCode)) {
    return { reason: `${belongs}, not to ${liveCommit}.`, remedy: `To deploy its own commit, run: ${ownCode}` };
  }
  return {
    reason: `${belongs}, and ${liveCommit} has not migrated it.`,
    remedy: `${migrate} ; to run the code that belongs to it: ${ownCode}`,
  };
}

/** A backup names the commit that served, but not whether that commit worked on a later one's migrations. */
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

/** A rollback that fails on a copy may only lack the migrations that a restore has taken away. It runs none. */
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

/** A registry finds a package by its tag or digest, and not by its commit. */
const commandToDeploy = ({ target, isPackage }: AdvisedService, commit: string): string =>
  isPackage ? `idunn rollback ${target} --to ${commit}` : `idunn up ${target} --ref ${commitOfVersion(commit)}`;

/** A deployment keeps the live images, unless it pulls every tag anew. */
const forNewerImages = (wanted: string, live: string): string =>
  markOfVersion(wanted) === markOfVersion(live) ? '' : ' --no-cache';

const howToMigrate = (plan: Plan): string => `To migrate it, run: idunn up ${plan.target} --ref ${pinnedRef(plan)}`;
