import type { Refusal } from '@idunn/kernel';
import type { Disagreement, IncarnationKey, PresenceState } from '@idunn/readiness';
import type { RolloutContract } from '@idunn/release';
import type { RouteCapabilities } from '../ports/route-port.ts';
import type { EndedRun } from '../records/jobs.ts';
import type { MigrationView } from '../records/migration.ts';
import type { WaitNote } from './actor/wait-note.ts';
import type { RolloutView } from './rollout/rollouts-api.ts';
import type { StaticView } from './site/site-api.ts';

export type { WaitNote };

export interface IncarnationView {
  readonly incarnation: IncarnationKey;
  readonly role: 'admitted' | 'candidate' | 'draining';
  /** Set only if the target has several replicas. */
  readonly replica?: number;
  readonly expected: { readonly release: string; readonly build: string; readonly revision: string };
  readonly activation: string | null;
  readonly present: {
    readonly state: PresenceState;
    readonly sequence: number;
    readonly observedAt: string;
    readonly fresh: boolean;
  } | null;
  readonly ready: { readonly receipt: string; readonly observedAt: string } | null;
  readonly disagreements: readonly Disagreement[];
}

export interface Incident {
  readonly code: string;
  readonly subject: string;
  readonly since: string;
  readonly detail: string;
  readonly remedy: string;
}

/** A freeze or hold that is engaged; `clearedBy` is the command that ends it. */
export interface StopView {
  readonly by: string;
  readonly reason: string;
  readonly since: string;
  readonly clearedBy: string;
}

/** An additional process of the admitted activation. `detail` says how it ended, or why it cannot be observed. */
export interface CompanionView {
  readonly name: string;
  readonly state: 'starting' | 'running' | 'ended' | 'unknown';
  readonly pid: number | null;
  readonly restarts: number;
  readonly detail: string | null;
}

/** One scheduled job (documented in the client package). Times are ISO 8601. */
export interface JobView {
  readonly job: string;
  readonly schedule: string;
  readonly timeZone: string;
  readonly nextAt: string | null;
  readonly current: (JobAttempt & { readonly state: 'waiting' | 'running'; readonly since: string }) | null;
  readonly recent: readonly (JobAttempt &
    Pick<EndedRun, 'durationMs' | 'outcome' | 'detail'> & { readonly startedAt: string })[];
}

type JobAttempt = Pick<EndedRun, 'run' | 'attempt' | 'actor'>;

/** One replica (documented in the client package). */
export interface ReplicaView {
  readonly replica: number;
  readonly state: 'serving' | 'unproven' | 'missing';
  readonly admitted: TargetView['admitted'];
  readonly phase: string | null;
  readonly continuity: TargetView['continuity'];
}

/** One target, as `idunn.status/v1` carries it (documented in the client package). */
export interface TargetView {
  readonly target: string;
  readonly desired: 'up' | 'down';
  /** The URL for clients. Omitted while nothing is routed. */
  readonly url?: string;
  /** The generation of the desired-state record, or 0 if there is none. */
  readonly generation?: number;
  readonly admitted: {
    readonly incarnation: IncarnationKey;
    readonly release: string;
    readonly build: string;
    readonly revision: string;
    readonly activation: string;
    readonly processes: readonly { readonly pid: number }[];
    readonly companions?: readonly CompanionView[];
    readonly admittedAt: string;
  } | null;
  /** Present while `idunn down` keeps the target down. `revision` is that of the last release that served. */
  readonly down?: {
    readonly actor: string;
    readonly reason?: string;
    readonly since: string;
    readonly revision: string | null;
    /** True if the region, not an operator, stopped the target on this machine. */
    readonly left?: true;
  };
  /** Why the target's claim forbids starting it on this machine now. */
  readonly away?: Refusal;
  readonly incarnations: readonly IncarnationView[];
  /** Omitted if there is one replica and the binding asks for no more. */
  readonly replicas?: { readonly wanted: number; readonly bound: number; readonly each: readonly ReplicaView[] };
  readonly lease: {
    readonly epoch: number;
    readonly activation: string | null;
    readonly state: 'held' | 'revoked' | 'none';
  } | null;
  /** The workload and route drivers, with their capabilities. Omitted if all are built in. */
  readonly drivers?: {
    readonly workload: { readonly name: string; readonly provesAllProcessesGone: boolean };
    readonly route: ({ readonly name: string } & Omit<RouteCapabilities, 'protectsOpenRequests'>) | null;
    readonly firewall: boolean;
  };
  readonly route: {
    readonly endpoint: string;
    /** The path prefixes under which the proxy serves the route. Omitted if there are none. */
    readonly prefixes?: readonly string[];
    readonly members: readonly { readonly incarnation: IncarnationKey; readonly backend: string }[];
    /** Members that get no requests, because their process does not listen; left out when there are none. */
    readonly absent?: readonly {
      readonly incarnation: IncarnationKey;
      readonly backend: string;
      readonly because: string;
    }[];
    /** The TLS certificates, empty without TLS. `expiresAt` is `null` while no certificate could be read. */
    readonly certificates: readonly {
      readonly file: string;
      readonly names: readonly string[];
      readonly expiresAt: string | null;
    }[];
  } | null;
  readonly static: StaticView | null;
  /**
   * How the admitted release is replaced, including the reason for any planned outage. `null` if nothing is admitted.
   */
  readonly rollout: RolloutContract | null;
  /** The rollout that is under way; left out where none is. */
  readonly staged?: RolloutView;
  /** Who requested the desired state, or `null` before the first request. */
  readonly asked: {
    readonly actor: string;
    readonly ref: string | null;
    readonly since: string;
    readonly rollback?: true;
  } | null;
  readonly transaction: {
    readonly id: string;
    readonly kind: string;
    readonly actor: string;
    readonly phase: string;
    readonly since: string;
    readonly waitingOn: WaitNote | null;
    readonly migration?: MigrationView;
  } | null;
  readonly queued: readonly { readonly transaction: string; readonly actor: string; readonly since: string }[];
  /** `lastFailure`: why the previous restart attempt was aborted. */
  readonly continuity: {
    readonly streak: number;
    readonly nextAttemptAt: string | null;
    readonly lastFailure?: Refusal;
  };
  /** Left out where there are none. */
  readonly jobs?: readonly JobView[];
  readonly freezes: readonly StopView[];
  readonly hold: StopView | null;
  readonly incidents: readonly Incident[];
}
