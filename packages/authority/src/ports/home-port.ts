import type { Digest, Outcome, Refusal } from '@idunn/kernel';
import type { NeighbourRelease } from '../model/graph-evidence.ts';
import type { JobProgress } from '../records/jobs.ts';
import type { SleepOrder } from './sleep-port.ts';

/** A state's current schema. `left` lists the schemas that it was migrated away from, oldest first. */
export interface StateSchemas {
  readonly current: string;
  readonly left: readonly string[];
}

/** What this machine's records say about a target's data. */
export interface LocalData {
  /** A migration has begun, and has neither been undone nor led to an admission. */
  readonly isMigrating?: boolean;
  /** A command is past its build, and may change the data or the release at any moment. */
  readonly isSwitching?: boolean;
  /** The running command waits for a freeze, and can be cancelled. */
  readonly isFrozen?: boolean;
  /** The running command is in the stages of a rollout of this revision, and can be cancelled. */
  readonly rollout?: { readonly revision: string; readonly isSplit: boolean };
  /** The release of the region that last served on the data. Absent once the service has left. */
  readonly writer?: { readonly plan: Digest; readonly release: Digest };
  readonly schemas?: StateSchemas;
  readonly jobs?: JobProgress;
  /** The daemon's order for a service that sleeps. */
  readonly sleep?: SleepOrder;
  /** The service has arrived asleep, and has not run since. Only an arrival wakes it. */
  readonly hasArrivedAsleep?: boolean;
}

/** Whether this boot of this machine may run a target of a region. */
export type HomeStanding =
  /** No claim is known. A plan with `region` gets its first claim from `announce`. Other plans need none. */
  | { readonly kind: 'unclaimed' }
  /** The claim names this boot, and the data in place is the claim's. Epochs start at `stamp` × 1,000,000. */
  | { readonly kind: 'here'; readonly stamp: number; readonly schemas?: StateSchemas }
  /** The claim names this boot, and the service is about to arrive or to leave. Only `arrive` may start it. */
  | { readonly kind: 'moving'; readonly stamp: number; readonly schemas?: StateSchemas }
  /**
   * The service does not belong on this machine. `machine` is `null` if no machine holds the claim. `restored` is set
   * if the service is in no region, and an operator has restored it on the other machine from a backup. This machine
   * may then only stop the service, and answers every other request with the refusal in `restored`.
   */
  | { readonly kind: 'elsewhere'; readonly machine: string | null; readonly restored?: Refusal }
  /** The target has a claim, or may have one, that this boot has not read (I10). */
  | { readonly kind: 'unknown'; readonly because: string };

/** What the dependency checks of other services need to know about a service. */
export interface ServiceRelations {
  readonly releases: readonly NeighbourRelease[];
  readonly commit: string | null;
  /** An operator has taken the service down. */
  readonly isDown: boolean;
  /** Why the service is not Ready, worded to follow the service's name. `null` if it is Ready. */
  readonly whyNotReady: string | null;
}

/** The authority's view of the region. A service starts only in the run that its claim names. */
export interface HomePort {
  /** This read is synchronous, because it uses a local copy. */
  standing(target: string): HomeStanding;
  /**
   * Called before the handover of a deployment or rollback whose plan has `region`. Stores the package, creates the
   * first claim, and records in the data which package may write next, unless it `migrates`. A first claim gets a
   * stamp of at least `leastStamp`. A rollout also calls it `beforeStages`, which leaves the data's record as it is.
   * Safe to repeat.
   */
  announce(
    target: string,
    sealed: { readonly plan: Digest; readonly release: Digest },
    migrates?: boolean,
    leastStamp?: number,
    beforeStages?: boolean,
  ): Promise<Outcome<{ readonly stamp: number }>>;
  /**
   * Called between the fence and a migration. Until the migration is over, a failover starts the present release on the
   * data as it is now (R10). Safe to repeat. Without this method, no service of the region can migrate.
   */
  pin?(target: string): Promise<Outcome<unknown>>;
  /** The region's services that do not run on this machine, as they are now. `only` narrows them to one. */
  others?(only: string | null): Promise<ReadonlyMap<string, ServiceRelations>>;
  /** Calls the listener when the result of `standing` may have changed. */
  subscribe(listener: (target: string) => void): void;
}
