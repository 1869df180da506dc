import type { DeepReadonly, TargetStatus } from '@idunn/client';

type Status = DeepReadonly<Pick<TargetStatus, 'maintenance' | 'dependencies'>>;

/** What Idunn knows about a target at one moment. */
export interface Circumstances extends Status {
  /** The codes of the open incidents of the target and of the fleet. */
  readonly incidents: readonly string[];
  /** Why the state's stores could not be read just now, or `null`. */
  readonly storeDown: string | null;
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
  const { maintenance, dependencies = [], incidents, storeDown, hadRestore } = circumstances;
  if (hadRestore) return 'its data was restored';
  if (maintenance !== undefined) return 'maintenance mode is on';
  if (storeDown !== null) return `its data could not be read: ${storeDown.replace(/\.$/, '')}`;
  if (dependencies.some(({ ready }) => !ready)) return 'a service that it needs is not ready';
  return incidents.map((code) => OUTAGES[code]).find((cause) => cause !== undefined) ?? null;
}

export interface WayBack {
  /** `watch.roll_back` of the binding. */
  readonly isAllowed: boolean;
  readonly isFrozen: boolean;
  /** Why the version before is no safe place to go, or `null`. */
  readonly doubt: string | null;
  readonly isOneClient: boolean;
  /** What the deployment did to the state. `null` if its record is gone. */
  readonly deployed: {
    readonly migration?: {
      readonly from: string;
      readonly to: string;
      readonly database?: { readonly changes: readonly string[]; readonly breaksOld: readonly string[] };
    };
  } | null;
  readonly hasState: boolean;
}

/** How the old version did with real requests, on a copy of the data as it is now. */
export type OldVersionTrial =
  | { readonly kind: 'passed' }
  | { readonly kind: 'failed' | 'not-tried'; readonly because: string };

export const PASSED: OldVersionTrial = { kind: 'passed' };

/** Only a compared schema is known to be unchanged. Without a migration step, an app may migrate at its start. */
export function needsTrial(way: WayBack): boolean {
  const { from, to, database } = way.deployed?.migration ?? {};
  return way.hasState && (from !== to || database?.changes.length !== 0) && whyNoRollback(way, PASSED) === null;
}

/** Why Idunn may not roll back by itself, or `null` if it may. */
export function whyNoRollback(way: WayBack, trial: OldVersionTrial): string | null {
  if (!way.isAllowed) return 'automatic rollback is off';
  if (way.isFrozen) return 'the service is frozen; a rollback by hand also waits for idunn freeze clear';
  if (way.doubt !== null) return way.doubt;
  if (way.deployed === null) return 'it no longer knows what the deployment changed';
  const [broken] = way.deployed.migration?.database?.breaksOld ?? [];
  if (broken !== undefined) return `the migration breaks the old version (${broken})`;
  if (way.isOneClient) return 'most errors came from one client';
  if (trial.kind === 'failed') return `the old version fails on a copy of the data (${trial.because})`;
  if (trial.kind === 'passed') return null;
  return `the data may have been migrated, and the old version is unproven on it (${trial.because})`;
}
