import type { Outcome, Refusal } from '@idunn/kernel';
import type { IncarnationKey } from '@idunn/readiness';
import type { PlannedDependency, StateContract } from '@idunn/release';
import type { IncidentCode } from '../model/incident-code.ts';
import type { BackPhase, OutcomeName, Phase, SitePhase } from '../model/phase.ts';
import type { MigrationView } from '../records/migration.ts';
import type { Preconditions } from '../records/preconditions.ts';
import type { Requester } from '../records/requester.ts';
import type { ExpectedPause } from '../records/transaction.ts';
import type { UpRequest } from '../records/up.ts';
import type { BatchesApi } from './batches/batches-api.ts';
import type { ReleasesApi } from './life/releases-api.ts';
import type { MovesApi, RegionTrouble } from './region/moves-api.ts';
import type { RolloutsApi } from './rollout/rollouts-api.ts';
import type { FlipView } from './site/site-api.ts';
import type { Incident, JobView, TargetView, WaitNote } from './target-api.ts';

export type * from './target-api.ts';
export type { Preconditions, Requester };

export type Command = Requester & {
  /** The caller's own id for this exact request; a repeat returns the first answer (I12). */
  readonly operationId: string;
  readonly target: string;
  /** Taken only while the target's record has this generation, 0 without one; otherwise `intake-uncertain`. */
  readonly ifGeneration?: number;
  /** Accepted only while `desired` and the catalogue are as the requester saw them; otherwise `state-changed`. */
  readonly expect?: Preconditions;
} & (
    | Readonly<UpRequest>
    /** A retained release again: the one that `to` names, else the one before the latest. */
    | ({ readonly kind: 'rollback'; readonly to: string | null } & Pick<UpRequest, 'allowBreaking'>)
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
  readonly expect?: Preconditions;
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
  /** Of a command with preconditions: the target's generation once it was accepted. */
  readonly generation?: number;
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
  readonly pause?: ExpectedPause;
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
    readonly cut?: number;
    readonly full?: number;
    readonly abandoned?: number;
  };
  /** Of a static release: the target's newest flip when the transaction ended. */
  readonly static?: FlipView;
  readonly refusal: Refusal | null;
  readonly migration?: MigrationView;
  readonly pause?: ExpectedPause;
  readonly warnings?: readonly string[];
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
      /** Once, before the incumbent is stopped. */
      readonly pause?: ExpectedPause;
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
  /** The machine on which the target may have processes, whatever its binding says now. */
  machineOf(target: string): string;
  /** Rises with every commit that accepts a command. Read it before whatever a precondition is to stand for. */
  stateVersion(): Promise<number>;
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
  /** Why `state` may not be copied or used now: it is not the one that the target had. `null` if it may. */
  whyStateGone(target: string, state: StateContract | null): Promise<Refusal | null>;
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
  readonly releases: ReleasesApi;
  readonly rollouts: RolloutsApi;
  /** `submitBy`: from now on their commands take this way, so that they meet the checks of any other command. */
  readonly batches: BatchesApi & { submitBy(submit: EngineApi['submit']): void };
  subscribe(listener: (event: EngineEvent) => void): () => void;
  /** Stops acting after the step at hand; nothing that runs is stopped. */
  stop(): Promise<void>;
}
