// Decides what stands in the way of an automatic rollback, such as another cause of the errors or a migration. Pure.

import { onlyReindexes } from '@idunn/authority';
import type { DeepReadonly, TargetStatus } from '@idunn/client';
import { snapshotFindings } from '@idunn/config';
import type { Refusal } from '@idunn/kernel';
import type { WayToPrevious } from '../../apps/variables/previous.ts';
import type { Blame } from './record.ts';

type Status = DeepReadonly<Pick<TargetStatus, 'maintenance' | 'dependencies'>>;

/** What Idunn knows about a target at one moment. */
export interface Circumstances extends Status {
  /** The codes of the open incidents of the target and of the fleet. */
  readonly incidents: readonly string[];
  /** Why the state's stores could not be read just now, or `null`. */
  readonly storeDown: string | null;
  /** An outage of a service that it needs, which that service's readiness does not show. */
  readonly providerOutage?: string | undefined;
  /** A restore is running, or has run since the deployment. */
  readonly hadRestore?: boolean;
}

const OUTAGES: Readonly<Record<string, string>> = {
  'disk-full': 'a disk is full',
  'lease-row-unreadable': 'its data could not be read',
  'state-gone': 'its data is gone',
};

/** Another cause of errors than the new version, or `null`. */
export function otherCause(circumstances: Circumstances): string | null {
  const { maintenance, dependencies = [], incidents, storeDown, hadRestore, providerOutage } = circumstances;
  if (hadRestore) return 'its data was restored';
  if (maintenance !== undefined) return 'maintenance mode is on';
  if (storeDown !== null) return `its data could not be read: ${storeDown.replace(/\.$/, '')}`;
  if (dependencies.some(({ ready }) => !ready)) return 'a service that it needs is not ready';
  return providerOutage ?? incidents.map((code) => OUTAGES[code]).find((cause) => cause !== undefined) ?? null;
}

/** What one deployment did to the state. */
export interface DataStep {
  readonly migration?: {
    readonly from: string;
    readonly to: string;
    readonly backup: string | null;
    readonly database?: {
      readonly changes: readonly string[];
      readonly breaksOld: readonly string[];
      readonly containers?: { readonly upgrades?: readonly { readonly from: number; readonly to: number }[] };
    };
  };
  /** Set if a restore came after this deployment, and may have undone its migration. */
  readonly isBeforeRestore?: boolean;
}

/** What lies between the live version and the last good one. */
export interface WayBack {
  /** `watch.roll_back` of the binding. */
  readonly isAllowed: boolean;
  readonly isFrozen: boolean;
  readonly hasState: boolean;
  /** Whether both versions have the same code and variables, and no secret has a previous value to go back to. */
  readonly isSameVersion: boolean;
  /** Set if the good version ran with previous values of secrets. A rollback by hand does not bring those back. */
  readonly secrets?: WayToPrevious & { readonly isOnlyChange: boolean };
  /** A restore has taken away the good version's migrations, and only a deployment runs them again. */
  readonly lacksMigrations: boolean;
  /** Why a rollback would be refused before it starts anything, or `null`. */
  readonly refusal: Refusal | null;
  /** The good version's variables that the binding no longer has. */
  readonly unset: readonly string[];
  /** The `--ref` that builds the good version again. */
  readonly ref: string;
  /** The deployments since the good version, the oldest first. One whose record is gone has no fields. */
  readonly deployed: readonly DataStep[];
}

/** How the old version did with real requests, on a copy of the data as it is now. */
export type OldVersionTrial =
  { readonly kind: 'passed' } | { readonly kind: 'failed' | 'not-tried'; readonly because: string };

export const PASSED: OldVersionTrial = { kind: 'passed' };

/**
 * What has happened to the data since the last good version. Only a compared schema is known to be unchanged. Without a
 * migration step, an app may migrate at its start.
 */
export function dataChangeOf({ hasState, deployed }: WayBack): Blame['data'] {
  if (!hasState) return 'none';
  const changes = deployed.map(({ migration, isBeforeRestore }): Blame['data'] => {
    const { from, to, database } = migration ?? {};
    if (isBeforeRestore) return 'unknown';
    if (from !== to || (database?.breaksOld.length ?? 0) > 0) return 'migrated';
    if (database?.changes.length === 0) return 'unchanged';
    // A snapshot step lists every write to a volume, and most of them are no migration.
    return database === undefined || snapshotFindings(migration ?? undefined) !== undefined ? 'unknown' : 'migrated';
  });
  return (['migrated', 'unknown'] as const).find((change) => changes.includes(change)) ?? 'unchanged';
}

export const mayBeMigrated = (way: WayBack): boolean => ['migrated', 'unknown'].includes(dataChangeOf(way));

/** The first change of the data that is known to break the versions before it. A rollback can rebuild indexes. */
export const breakOf = ({ deployed }: WayBack): string | undefined =>
  deployed.flatMap(({ migration, isBeforeRestore }) =>
    isBeforeRestore || onlyReindexes(migration?.database) ? [] : (migration?.database?.breaksOld ?? []),
  )[0];

/** The backup from before the first breaking change. Where none is known, any of the changes may be the cause. */
export function backupBefore({ deployed }: WayBack): string | null {
  const all = deployed.filter(({ migration }) => migration?.backup);
  // A later restore may have brought data that the good version never ran on.
  const beforeRestore = all.filter(({ isBeforeRestore }) => isBeforeRestore);
  const backedUp = (beforeRestore.length > 0 ? beforeRestore : all).flatMap(({ migration }) => migration ?? []);
  const breaking = backedUp.find(({ from, to, database }) => from !== to || (database?.breaksOld.length ?? 0) > 0);
  return (breaking ?? backedUp[0])?.backup ?? null;
}

export const needsTrial = (way: WayBack): boolean =>
  mayBeMigrated(way) &&
  breakOf(way) === undefined &&
  way.refusal === null &&
  !way.isSameVersion &&
  !way.lacksMigrations;

/** Why Idunn may not roll back by itself, or `null` if it may. */
export function whyNoRollback(
  way: WayBack,
  trial: OldVersionTrial,
  {
    isOneClient,
    isRollback,
    whyOnlyReported,
  }: { readonly isOneClient: boolean; readonly isRollback: boolean; readonly whyOnlyReported?: string | undefined },
): string | null {
  if (way.isSameVersion) return 'the last good version has the same code and variables';
  if (way.isFrozen) return 'the service is frozen; a rollback by hand also waits for idunn freeze clear';
  if (whyOnlyReported !== undefined) return whyOnlyReported;
  if (!way.isAllowed) return 'automatic rollback is off (watch.roll_back in the binding)';
  if (isRollback) return 'this was a rollback already';
  if (way.lacksMigrations) return 'the data was restored from before the last good version';
  const broken = breakOf(way);
  if (broken !== undefined) return `the migration breaks the old version (${broken})`;
  if (way.refusal !== null && way.unset.length > 0) return `the old version needs ${way.unset.join(', ')}, now unset`;
  if (way.refusal !== null) return `the old version cannot start (${way.refusal.reason.replace(/\.$/, '')})`;
  if (isOneClient) return 'most errors came from one client';
  if (trial.kind === 'failed') return `the old version fails on a copy of the data (${trial.because})`;
  if (trial.kind === 'passed') return null;
  return `the data may have been migrated, and the old version is unproven on it (${trial.because})`;
}
