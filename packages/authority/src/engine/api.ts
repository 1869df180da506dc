import type { Outcome, Refusal } from '@idunn/kernel';
import type { Disagreement, IncarnationKey, PresenceState } from '@idunn/readiness';
import type { PlannedDependency, RolloutContract } from '@idunn/release';
import type { IncidentCode } from '../model/incident-code.ts';
import type { BackPhase, OutcomeName, Phase, SitePhase } from '../model/phase.ts';
import type { RouteCapabilities } from '../ports/route-port.ts';
import type { EndedRun } from '../records/jobs.ts';
import type { MigrationView } from '../records/migration.ts';
import type { Requester } from '../records/requester.ts';
import type { UpRequest } from '../records/up.ts';
import type { BatchesApi } from './batches-api.ts';
import type { MovesApi, RegionTrouble } from './moves-api.ts';
import type { FlipView, StaticView } from './site-api.ts';

export type { Requester };

export type Command = Requester & {
  /** The caller's own id for this exact request; a repeat returns the first answer (I12). */
  readonly operationId: string;
  readonly target: string;
  /** Taken only while the target's record has this generation, 0 without one; otherwise `intake-uncertain`. */
  readonly ifGeneration?: number;
} & (
    | Readonly<UpRequest>
    /** A retained release again: the one that `to` names, else the one before the latest. */
    | { readonly kind: 'rollback'; readonly to: string | null }
    /** Takes over the state of another fleet; `confirm` must be the foreign claim's `fleet/target`. */
    | { readonly kind: 'takeover'; readonly confirm: string }
    /** What is admitted, as a new activation of the same sealed release. */
    | { readonly kind: 'restart' }
    /** Runs what is admitted as so many replicas. */
    | { readonly kind: 'scale'; readonly replicas: number }
    /** Drains and stops every process. Nothing restarts them until the next deployment. */
    | { readonly kind: 'down' }
    /** Replaces the state by the backup in `file`, an absolute path on the target's machine. */
    | { readonly kind: 'restore'; readonly file: string }
    /** Takes the target down and deletes what Idunn keeps of it, except the history. */
    | { readonly kind: 'remove'; readonly deleteState: boolean }
  );

/** Ends another transaction: `cancel` before its fence, `expire` in a phase that lasts too long. */
export type Withdrawal = Requester & {
  readonly operationId: string;
  readonly kind: 'cancel' | 'expire';
  readonly transaction: string;
};

/** The durable answer to a command. */
export interface OperationReceipt {
  readonly operationId: string;
  readonly target: string;
  readonly kind: Command['kind'] | Withdrawal['kind'];
  readonly transaction: string;
  /** Commands ahead of this one on its target, oldest first. */
  readonly ahead: readonly {
    readonly transaction: string;
    readonly actor: string;
    readonly phase: Phase | BackPhase | SitePhase | 'queued';
  }[];
  /** True when the operation id was seen before and nothing new was begun. */
  readonly repeated: boolean;
  readonly stateVersion: number;
}

export interface WaitNote {
  /** What is waited on, in words. */
  readonly what: string;
  /** ISO 8601. */
  readonly since: string;
  /** ISO 8601, or `null` when only the remedy ends it. */
  readonly until: string | null;
  /** The command or deed that ends it. */
  readonly remedy: string;
}

export interface TransactionView {
  readonly id: string;
  readonly kind:
    | 'deploy'
    | 'rollback'
    | 'takeover'
    | 'restart'
    | 'continuity'
    | 'restore'
    | 'scale'
    | 'down'
    | 'remove'
    | 'leave'
    | 'arrive';
  readonly target: string;
  /** Of a transaction of a further replica. */
  readonly replica?: number;
  readonly actor: string;
  readonly tenant: string;
  readonly reason?: string;
  readonly phase: Phase | BackPhase | SitePhase | 'queued';
  /** ISO 8601, when the phase was entered. */
  readonly since: string;
  readonly phases: readonly {
    readonly phase: Phase | BackPhase | SitePhase;
    readonly at: string;
    readonly tookMs: number | null;
    readonly note: string | null;
  }[];
  readonly waitingOn: WaitNote | null;
  readonly migration?: MigrationView;
  readonly incarnation: IncarnationKey | null;
  readonly revision: string | null;
  /** What was read before each irreversible step (I8); `admittedAt: null` held. ISO 8601. */
  readonly freezes: readonly {
    readonly phase: Phase | SitePhase;
    readonly record: string | null;
    readonly admittedAt: string | null;
  }[];
  readonly result: TransactionResult | null;
}

export interface TransactionResult {
  readonly outcome: OutcomeName;
  readonly incarnation: IncarnationKey | null;
  readonly revision: string | null;
  /** From intake to outcome. */
  readonly durationMs: number;
  /** `durationMs` less the recipe's steps, fetches and the program's own start. */
  readonly ownMs: number;
  /** Last write accepted from the incumbent to first from the candidate; `null` when nobody wrote. */
  readonly writeGapMs: number | null;
  readonly requests: {
    readonly held: number;
    readonly failed: number;
    readonly longestHoldMs: number;
    /** Nobody counted: the numbers say nothing. */
    readonly measured?: false;
  };
  /** Of a static release: the target's newest flip when the transaction ended. */
  readonly static?: FlipView;
  readonly refusal: Refusal | null;
  readonly migration?: MigrationView;
}

export interface IncarnationView {
  readonly incarnation: IncarnationKey;
  readonly role: 'admitted' | 'candidate' | 'draining';
  /** Where the target has several. */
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

/** A further process of the admitted activation. `detail` says how it ended, or why it cannot be seen. */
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
  /** Present while `idunn down` keeps it down. `revision`: of the release that served until then. */
  readonly down?: {
    readonly actor: string;
    readonly reason?: string;
    readonly since: string;
    readonly revision: string | null;
    /** The region stopped it here, and no operator did. */
    readonly left?: true;
  };
  /** Why its claim lets nothing of it start on this machine now. */
  readonly away?: Refusal;
  readonly incarnations: readonly IncarnationView[];
  /** Left out where there is one, and the binding asks for no more. */
  readonly replicas?: { readonly wanted: number; readonly bound: number; readonly each: readonly ReplicaView[] };
  readonly lease: {
    readonly epoch: number;
    readonly activation: string | null;
    readonly state: 'held' | 'revoked' | 'none';
  } | null;
  /** Who runs and carries it, and what each can prove; left out where all are the built-in ones. */
  readonly drivers?: {
    readonly workload: { readonly name: string; readonly provesAllProcessesGone: boolean };
    readonly route: ({ readonly name: string } & Omit<RouteCapabilities, 'protectsOpenRequests'>) | null;
    readonly firewall: boolean;
  };
  readonly route: {
    readonly endpoint: string;
    /** The path prefixes that the proxy serves it under; left out when there are none. */
    readonly prefixes?: readonly string[];
    readonly members: readonly { readonly incarnation: IncarnationKey; readonly backend: string }[];
    /** Members that get no requests, because their process does not listen; left out when there are none. */
    readonly absent?: readonly {
      readonly incarnation: IncarnationKey;
      readonly backend: string;
      readonly because: string;
    }[];
    /** What TLS is served with; empty without. `expiresAt` is `null` while none could be read. */
    readonly certificates: readonly {
      readonly file: string;
      readonly names: readonly string[];
      readonly expiresAt: string | null;
    }[];
  } | null;
  readonly static: StaticView | null;
  /** How what is admitted makes room for the next, with the reason of an outage by design; `null` before. */
  readonly rollout: RolloutContract | null;
  /** Who asked for what is desired, `null` before the first time. */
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
  readonly continuity: { readonly streak: number; readonly nextAttemptAt: string | null };
  /** Left out where there are none. */
  readonly jobs?: readonly JobView[];
  readonly freezes: readonly StopView[];
  readonly hold: StopView | null;
  readonly incidents: readonly Incident[];
}

/** Something that a person should look at has begun, or has ended by itself. */
export interface IncidentEvent {
  readonly event: 'incident';
  readonly at: string;
  readonly target: string;
  readonly transaction: null;
  readonly state: 'opened' | 'closed';
  /** One id from its opening to its closing. */
  readonly incident: string;
  readonly code: string;
  readonly detail: string;
  readonly remedy: string;
}

/** What happens, as it happens; also kept in the history where it was durable. */
export type EngineEvent = TransactionEvent | IncidentEvent;

export type TransactionEvent = {
  readonly at: string;
  readonly target: string;
  /** Of a transaction of a further replica. */
  readonly replica?: number;
  readonly transaction: string;
} & (
  | { readonly event: 'queued'; readonly ahead: number }
  /** Twice for each phase: when it begins, `tookMs` null, and when it has ended, with the time that it took. */
  | {
      readonly event: 'phase';
      readonly phase: Phase | BackPhase | SitePhase;
      readonly tookMs: number | null;
      readonly note: string | null;
    }
  | { readonly event: 'wait'; readonly wait: WaitNote | null }
  | { readonly event: 'progress'; readonly step: string; readonly text: string }
  | ({ readonly event: 'outcome' } & TransactionResult)
);

/** The engine's front door. */
export interface EngineApi {
  /** Takes up every unfinished transaction and re-adopts what runs; resolves when each target has been looked at. */
  start(): Promise<void>;
  submit(command: Command | Withdrawal): Promise<Outcome<OperationReceipt>>;
  target(target: string): Promise<TargetView | null>;
  targets(): Promise<readonly TargetView[]>;
  transaction(id: string): Promise<TransactionView | null>;
  jobs(target: string): Promise<readonly JobView[]>;
  /** Records a run of a job outside its schedule, and answers the run's id. */
  runJob(asked: Requester & { readonly target: string; readonly job: string }): Promise<Outcome<string>>;
  /** Every open incident, the oldest first. `told`: the notifiers have it. */
  incidents(): readonly (Incident & { readonly id: string; readonly told: boolean })[];
  /** Every opening and closing that the notifiers do not have yet, of one incident in their order. */
  untold(): readonly IncidentEvent[];
  /** The notifiers were told that an incident opened, or closed, and need not be again. */
  noteTold(incident: string, state: IncidentEvent['state']): void;
  /** All that is amiss with a target's scheduled backups now. Incidents of the codes `unsure` stay as they are. */
  reportBackups(target: string, causes: ReadonlyMap<IncidentCode, string>, unsure?: ReadonlySet<IncidentCode>): void;
  /** Why a target's certificates are not obtained; `null`: they are. */
  reportCertificates(target: string, detail: string | null): void;
  /** Where the adoption of a target was left unfinished; `null`: it was not. */
  reportAdoption(target: string, detail: string | null): void;
  /** Whether the binding of a recorded target is missing now: `detail` says so, `null` that it is there. */
  reportBinding(target: string, detail: string | null): void;
  /** All that is amiss in the region now, with services or machines. What is not listed any more closes. */
  reportRegion(troubles: readonly RegionTrouble[]): void;
  /** Why a dependency of a plan is not met now; `null` if it is. An external one is probed. */
  whyNotReady?(dependency: PlannedDependency): Promise<string | null>;
  readonly moves: MovesApi;
  /** `submitBy`: from now on their commands take this way, so that they meet the checks of any other command. */
  readonly batches: BatchesApi & { submitBy(submit: EngineApi['submit']): void };
  subscribe(listener: (event: EngineEvent) => void): () => void;
  /** Stops acting after the step at hand; nothing that runs is stopped. */
  stop(): Promise<void>;
}
