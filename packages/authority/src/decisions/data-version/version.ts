// Reads the version of a target's data.

import { codeVersionOf, codeVersionOfPlan, type Plan, transitionSteps } from '@idunn/config';
import { canonicalJson } from '@idunn/kernel';
import type { BackupVersion } from '../../ports/restore-port.ts';
import {
  COMMITS_LIMIT,
  type DataVersion,
  type DataVersionRecord,
  type MovedVersion,
} from '../../records/data-version.ts';
import { lastServed, type TargetRecord } from '../../records/target.ts';
import { admissionsOf } from '../checks/retention.ts';

export const UNKNOWN_VERSION: DataVersion = { revision: null, migratedBy: [], lacks: [] };

/** A target's record, and the record of its data's version if there is one. */
export interface DataRecords {
  readonly target: TargetRecord;
  readonly dataVersion?: DataVersionRecord | null | undefined;
}

/** The facts about the target that a version record is tied to. If one of them differs later, the record is stale. */
export const asOf = (target: TargetRecord): DataVersionRecord['asOf'] => ({
  admission: admissionsOf(target)[0]?.transaction ?? null,
  restoredAt: target.restoredAt ?? null,
  stamp: target.state?.stamp ?? null,
});

/** The code version of the build that served last. */
export function servedCode(target: TargetRecord): string | undefined {
  const last = lastServed(target);
  return last === null ? undefined : codeVersionOf(last);
}

/** The version as recorded, without an unfinished migration. It is unknown if the record is missing or stale (I10). */
export const recordedVersion = ({ target, dataVersion }: DataRecords): DataVersion =>
  dataVersion && canonicalJson(dataVersion.asOf) === canonicalJson(asOf(target))
    ? dataVersion.version
    : UNKNOWN_VERSION;

/** The version that the data has now. */
export function currentVersion(records: DataRecords): DataVersion {
  const version = recordedVersion(records);
  const { migration } = version;
  const { cut } = records.target;
  if (cut === undefined || cut.transaction !== migration?.transaction) return version;
  const { revision } = migration;
  // After a half-finished migration, it is unknown which migrations the data has.
  return cut.whole ? { ...withMigrations(version, revision), revision } : { ...version, revision, migratedBy: [] };
}

/**
 * Records that a commit's migrations have run, which include those of the earlier commits. Adding an older commit
 * removes no migration. Both lists have the newest commit first.
 */
export function withMigrations(version: DataVersion, commit: string): DataVersion {
  const { migratedBy, lacks } = version;
  if (migratedBy.includes(commit)) return version;
  const index = lacks.indexOf(commit);
  const gained = index === -1 ? [commit] : lacks.slice(index);
  return {
    ...version,
    migratedBy: [...gained, ...migratedBy].slice(0, COMMITS_LIMIT),
    lacks: index === -1 ? [] : lacks.slice(0, index),
  };
}

/** The version to store in a backup. If the data's version is unknown, it names only the commit that served last. */
export function backupVersionOf(records: DataRecords): BackupVersion {
  const { revision: known, migratedBy, lacks } = currentVersion(records);
  const revision = known ?? servedCode(records.target);
  const isUndeployed = revision === undefined || lacks.includes(revision);
  return {
    ...(revision !== undefined && { revision }),
    ...((migratedBy.length > 0 || isUndeployed) && { migratedBy }),
    ...(records.target.cut?.why && { afterFailure: true }),
  };
}

/** The version that a service's next home records. It is unknown if the last home has sent none. */
export const arrivedVersion = (moved: MovedVersion | undefined): DataVersion => ({ ...UNKNOWN_VERSION, ...moved });

/** True from a restore's intent to its end. A backup requested meanwhile may get the old or the restored data. */
export const isBeingRestored = (records: DataRecords): boolean =>
  recordedVersion(records).restore?.transaction === records.target.takenBy;

/** Whether the build has migrations that only a deployment runs. Any other build migrates when it starts, or never. */
export const migratesInDeployment = (plan: Plan): boolean => transitionSteps(plan).some(({ kind }) => kind !== 'start');

/** Whether the data was restored, and this build has yet to be deployed on the restored data. */
export function needsDeployment({ revision, migratedBy, lacks }: DataVersion, plan: Plan): boolean {
  const commit = codeVersionOfPlan(plan);
  if (lacks.includes(commit)) return migratesInDeployment(plan);
  if (revision === null || revision === commit || migratedBy[0] === commit) return false;
  return migratesInDeployment(plan) || migratedBy.includes(commit);
}

/**
 * Whether the data belongs to this commit although a later commit has migrated it, as a rollback leaves it. This
 * commit's migrations must not run then, because many tools refuse a database with migrations that they do not know.
 */
export const isBehindData = ({ revision, migratedBy, lacks }: DataVersion, commit: string): boolean =>
  revision === commit && migratedBy.length > 0 && migratedBy[0] !== commit && !lacks.includes(commit);

/** Whether the data was restored from a backup of this commit, and no other commit has migrated it since. */
export function isRestoredFor({ restore, migratedBy }: DataVersion, commit: string): boolean {
  return restore?.migratedBy[0] === commit && migratedBy[0] === commit;
}
