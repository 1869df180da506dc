import type { PlannedDependency, StateContract } from '@idunn/config';
import type { Digest, Outcome, Refusal } from '@idunn/kernel';
import type { OperationReceiptAnswer, TransactionAnswer, TransactionResultAnswer } from '@idunn/schemas';
import type { IncidentCode } from '../model/incident-code.ts';
import type { BackPhase, Phase, SitePhase } from '../model/phase.ts';
import type { ServiceRelations } from '../ports/home-port.ts';
import type { Preconditions } from '../records/preconditions.ts';
import type { Requester } from '../records/requester.ts';
import type { ExpectedPause } from '../records/transaction.ts';
import type { UpRequest } from '../records/up.ts';
import type { BatchesApi } from './batches/batches-api.ts';
import type { MovesApi, RegionTrouble } from './region/moves-api.ts';
import type { ReleasesApi } from './revocation/releases-api.ts';
import type { RolloutsApi } from './rollout/rollouts-api.ts';
import type { Incident, JobView, ServingTarget, TargetView, WaitNote } from './target-api.ts';
import type { EngineView } from './views/view.ts';

export type * from './target-api.ts';
export type { EngineView, Preconditions, Requester };

export type Command = Requester & {
  /** The caller's own id for this exact request; a repeat returns the first answer (I12). */
  readonly operationId: string;
  readonly target: string;
  /** Accepted only if the target's record has this generation (0 if it has no record); otherwise `intake-uncertain`. */
  readonly ifGeneration?: number;
  /**
   * Accepted only while `desired` and the catalogue are as the requester saw them, and carried out only while the same
   * release is live; otherwise `state-changed`.
   */
  readonly expect?: Preconditions;
  /** Consents to what the command would otherwise ask. Only `up`, `rollback`, `restore` and `remove` ask. */
  readonly accept?: readonly string[];
} & (
    | Readonly<UpRequest>
    /** Deploys a retained release again: the one that `to` names, or else the one before the latest. */
    | ({ readonly kind: 'rollback'; readonly to: string | null } & Pick<UpRequest, 'allowBreaking'>)
    /** Takes over the state of another fleet; `confirm` must be the foreign claim's `fleet/target`. */
    | { readonly kind: 'takeover'; readonly confirm: string }
    /** Starts a new activation of the admitted sealed release. */
    | { readonly kind: 'restart' }
    /** Runs the admitted release with this number of replicas. */
    | { readonly kind: 'scale'; readonly replicas: number }
    /** Drains and stops every process. Nothing restarts them until the next deployment. */
    | { readonly kind: 'down' }
    /** Replaces the state by the backup in `file`, an absolute path on the target's machine. */
    | {
        readonly kind: 'restore';
        readonly file: string;
        readonly keepsDatabase?: true;
        readonly fromService?: string;
        /** Then deploys the commit that the backup belongs to. */
        readonly withCode?: true;
        /** Other targets that are restored while this one is stopped, each from its own backup. */
        readonly parts?: readonly { readonly target: string; readonly file: string }[];
      }
    /** Takes the target down and deletes Idunn's data about it, except the history. */
    | { readonly kind: 'remove'; readonly deleteState: boolean; readonly keepSecrets?: true }
  );

/** Ends another transaction: `cancel` before its fence, `expire` in a phase that lasts too long. */
export type Withdrawal = Requester & {
  readonly operationId: string;
  readonly kind: 'cancel' | 'expire';
  readonly transaction: string;
  readonly expect?: Preconditions;
};

type AnyPhase = Phase | BackPhase | SitePhase;

/** The durable answer to a command. */
export type OperationReceipt = EngineView<
  Omit<OperationReceiptAnswer, 'schema' | 'asSealed'>,
  { phase: AnyPhase | 'queued' }
>;

export interface TransactionView extends EngineView<Omit<TransactionAnswer, 'schema'>, { phase: AnyPhase | 'queued' }> {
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
}

export type TransactionResult = EngineView<TransactionResultAnswer>;
export type FlipView = NonNullable<TransactionResult['static']>;

/** An incident has opened, or has closed by itself. */
export interface IncidentEvent {
  readonly event: 'incident';
  readonly at: string;
  readonly target: string;
  readonly transaction: null;
  readonly state: 'opened' | 'closed';
  /** The id stays the same from opening to closing. */
  readonly incident: string;
  readonly code: string;
  readonly detail: string;
  readonly remedy: string;
}

/** A live event. Events about durable changes are also kept in the history. */
export type EngineEvent = TransactionEvent | IncidentEvent;

export type TransactionEvent = {
  readonly at: string;
  readonly target: string;
  /** Set if the transaction belongs to a replica other than the first. */
  readonly replica?: number;
  readonly transaction: string;
} & (
  | { readonly event: 'queued'; readonly ahead: number }
  /** Sent twice for each phase: at its start with `tookMs` null, and at its end with its duration. */
  | {
      readonly event: 'phase';
      readonly phase: AnyPhase;
      readonly tookMs: number | null;
      readonly note: string | null;
      /** Sent once, before the incumbent is stopped. */
      readonly pause?: ExpectedPause;
    }
  | { readonly event: 'wait'; readonly wait: WaitNote | null }
  | { readonly event: 'progress'; readonly step: string; readonly text: string }
  | ({ readonly event: 'outcome' } & TransactionResult & Pick<TransactionView, 'switched'>)
);

export interface DiscardOrder extends Requester {
  readonly target: string;
  readonly release: Digest;
}

/** The engine's public interface. */
export interface EngineApi {
  /**
   * Resumes every unfinished transaction and re-adopts running processes. Resolves when every target has been checked.
   */
  start(): Promise<void>;
  submit(command: Command | Withdrawal): Promise<Outcome<OperationReceipt>>;
  /**
   * Blocks the deletion of releases while `work` builds and uses a release that no record names. Afterwards it deletes
   * the unused releases. `machine` defaults to the machine that builds the target.
   */
  withUnrecordedBuild<T>(target: string, work: () => Promise<T>, machine?: string): Promise<T>;
  /** Gives up the release that waits for a look. */
  discard(request: DiscardOrder): Promise<Outcome<'discarded'>>;
  /** The machine on which the target may have processes, whatever its binding says now. */
  machineOf(target: string): string;
  /**
   * Increases with every commit that accepts a command or changes a live release. Read it before reading the state
   * that a precondition should cover.
   */
  stateVersion(): Promise<number>;
  target(target: string): Promise<TargetView | null>;
  targets(): Promise<readonly TargetView[]>;
  /** The targets that are up, from memory. */
  serving(): readonly ServingTarget[];
  /** Finds a transaction by its id, or by the first eight or more digits of the id. */
  transaction(id: string): Promise<TransactionView | null>;
  jobs(target: string): Promise<readonly JobView[]>;
  /** Records an unscheduled run of a job, and returns the run's id. */
  runJob(asked: Requester & { readonly target: string; readonly job: string }): Promise<Outcome<string>>;
  /**
   * Every open incident, oldest first. `told` is true once the notifiers have received it. `calmSince` is set while a
   * flapping incident stays open although its cause has ended.
   */
  incidents(): readonly (Incident & { readonly id: string; readonly told: boolean; readonly calmSince?: string })[];
  /** Every opening and closing that the notifiers have not received yet, in order for each incident. */
  untold(): readonly IncidentEvent[];
  /** Records that the notifiers received an incident's opening or closing, so that it is not sent again. */
  noteTold(incident: string, state: IncidentEvent['state']): void;
  /**
   * Reports all current problems with a target's scheduled backups. Incidents whose code is in `unsure` stay unchanged.
   */
  reportBackups(target: string, causes: ReadonlyMap<IncidentCode, string>, unsure?: ReadonlySet<IncidentCode>): void;
  /** Replaces all that one part of the daemon has reported about a target, or about `_fleet`. */
  reportCauses(
    target: string,
    source:
      | 'deployments'
      | 'firewall'
      | 'health'
      | 'own-data'
      | 'resources'
      | 'set-aside'
      | 'settings'
      | 'take-over'
      | 'websites',
    causes: ReadonlyMap<IncidentCode, string>,
    unsure?: ReadonlySet<IncidentCode>,
  ): void;
  /**
   * Returns a refusal if `state` is not the target's known state, and so must not be copied or used. Otherwise `null`.
   */
  whyStateGone(target: string, state: StateContract | null): Promise<Refusal | null>;
  /** Reports why a target's certificates cannot be obtained; `null` if they can. */
  reportCertificates(target: string, detail: string | null): void;
  /** Reports where a target's adoption stopped unfinished; `null` if it did not. */
  reportAdoption(target: string, detail: string | null): void;
  /** Reports that a recorded target's binding is missing. `detail` is `null` if the binding exists. */
  reportBinding(target: string, detail: string | null): void;
  /**
   * Reports all current problems with the region's services and machines. Incidents that are no longer listed close.
   */
  reportRegion(troubles: readonly RegionTrouble[]): void;
  /** Why a plan's dependency is not met now; `null` if it is. Probes an external dependency. */
  whyNotReady?(dependency: PlannedDependency): Promise<string | null>;
  relationsOf?(target: string): Promise<ServiceRelations>;
  readonly moves: MovesApi;
  readonly releases: ReleasesApi;
  readonly rollouts: RolloutsApi;
  /**
   * `submitBy` sets the function that submits a batch's commands, so that they pass the same checks as any other
   * command.
   */
  readonly batches: BatchesApi & { submitBy(submit: EngineApi['submit']): void };
  subscribe(listener: (event: EngineEvent) => void): () => void;
  /** Stops the engine after the current step. Running programs are not stopped. */
  stop(): Promise<void>;
}
