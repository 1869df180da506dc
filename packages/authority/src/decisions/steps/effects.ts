import type { BuildChoices, Plan, SealedRelease, StateContract } from '@idunn/config';
import type { Digest, Evidence, Json, Outcome, Refusal } from '@idunn/kernel';
import type { Activation, IncarnationKey, ObservedRuntime } from '@idunn/readiness';
import type { AddedFiles, ContractComparison, Planned, ReleaseCheck } from '@idunn/release';
import type { SiteEffectShapes } from '../../model/site-effects.ts';
import type { Grant, RelinquishAnswer } from '../../ports/channel-port.ts';
import type { CompanionRun } from '../../ports/companion-port.ts';
import type { Freeze } from '../../ports/freeze-port.ts';
import type { WorkloadHandle } from '../../ports/handle.ts';
import type { LeaseRows, Marking, OwnerClaim, SwapAnswer } from '../../ports/lease-port.ts';
import {
  type DroppedData,
  type MigrationBackup,
  type MigrationEnd,
  type MigrationGrant,
  type MigrationRehearsal,
  type MoveInReport,
  type MoveInStep,
} from '../../ports/migration-port.ts';
import type { Correlation } from '../../ports/observer-port.ts';
import type { ReplayedBuild, ReplaySummary } from '../../ports/replay-port.ts';
import type { ReplicaOrder } from '../../ports/replica-port.ts';
import type { BackupVersion, Replaced, ReplaceRequest, VerifiedBackup } from '../../ports/restore-port.ts';
import type {
  HoldOptions,
  QuiesceOptions,
  RouteMember,
  RouteState,
  Staged,
  SwitchCounts,
} from '../../ports/route-port.ts';
import type { ShareOrder, Tally } from '../../ports/share-port.ts';
import type { Exit, StopAnswer, UnsavedFindings } from '../../ports/workload-port.ts';
import type { LeaseMove } from '../../records/handover.ts';
import type { Deployable } from '../../records/replica.ts';
import type { Requester } from '../../records/requester.ts';

/** What Idunn collects about a failed process before it removes it, so that the refusal can show why. */
export interface ExitDiagnostics {
  /** `null` if the exit is unknown or the process still runs. */
  readonly exit: Exit | null;
  readonly isOutOfMemory?: true;
  readonly log: readonly string[];
  readonly presence: Json;
  /** The last reading of its probe. `null` for a program that sends its own presence. */
  readonly reading: Json;
}

interface Explicit {
  readonly explicit?: readonly string[] | undefined;
}

/** What Idunn read just before `fence-cleared`; `null` for a target without state or without a route. */
export interface Confirmation {
  readonly rows: LeaseRows | null;
  readonly route: RouteState | null;
  readonly report: SwitchCounts | null;
  /** Warnings about databases of a program that declares no state, or about parts that failed at the start. */
  readonly warnings?: readonly string[];
}

/** What Idunn knows of a rollout's window when it polls the router. Times are monotonic milliseconds. */
interface WindowClock {
  /** The window's number in the rollout's record. */
  readonly window: number;
  readonly incumbent: string | null;
  /** The router's id for its counts. `null` before the router has replied. */
  readonly run: string | null;
  /** When counting began. Counting continues even while `elapsedMs` is paused. */
  readonly begunMs: number;
  readonly atMs: number;
  readonly elapsedMs: number;
}

export type TargetPart = 'route' | 'observer' | 'state' | 'files' | 'records';

/** A `MigrationGrant`, with digests instead of documents. */
export interface MigrationAsks
  extends Pick<MigrationGrant, 'id' | 'epoch' | 'from' | 'migrations' | 'keepsSchema' | 'overlap' | 'withoutBackup'> {
  readonly subject: Deployable;
  readonly upgrades?: readonly string[];
}

/** What a replay needs. A rehearsal's effect carries it too, if a replay follows the rehearsal. */
export type ReplayAsks = Pick<ReplayedBuild, 'migrations' | 'from'> & {
  subject: Deployable;
  live: Pick<Deployable, 'plan' | 'release'>;
  isRestart?: true;
  wasDown?: true;
  isAlone?: true;
};

/** With `next`, processes that the next build does not change keep running. */
export type NextBuild = { readonly next?: Pick<Deployable, 'plan' | 'release'> };

/** Every effect that a decision may request, and its result. Each is safe to repeat. */
export interface EffectShapes extends SiteEffectShapes {
  /**
   * `running` is the admitted activation. `otherSecrets` means that its secrets have changed since it started. With
   * `retained`, that plan is checked and returned instead of compiling one. `decideSite` intercepts a static plan
   * first.
   */
  plan: {
    asks: {
      ref: string | null;
      choices?: BuildChoices;
      running?: string;
      retained?: { plan: Digest; release: Digest };
    };
    answers: Planned & {
      otherSecrets?: true;
      warningIfLive?: string;
      possibleCause?: string;
      dropped?: readonly DroppedData[];
    };
  };
  materialize: { asks: { plan: Digest }; answers: { stage: Digest; fetchMs: number } };
  seal: { asks: { plan: Digest }; answers: { release: SealedRelease; stepsMs: number; caveat?: string } };
  'check-release': { asks: { release: Digest; added: AddedFiles; round: string }; answers: ReleaseCheck };
  'compare-contracts': {
    asks: { old: IncarnationKey; subject: Deployable; allowed: Digest | null };
    answers: ContractComparison;
  };
  /** `tookMs` is the program's start on the copy, which predicts the pause. */
  rehearse: {
    /** With `guardsData`, a start that migrates the copy leads to a backup. `whyNoBackup` says why that failed. */
    asks: { subject: Deployable; replay?: ReplayAsks; guardsData?: true } & Explicit;
    answers: {
      tookMs: number;
      warnings?: readonly string[];
      isPartial?: true;
      whyNoBackup?: Refusal;
      breaksOld?: readonly string[];
    } & UnsavedFindings;
  };
  replay: { asks: ReplayAsks; answers: ReplaySummary };
  'publish-expected': { asks: { subject: Deployable }; answers: 'acknowledged' };
  'prepare-lease': { asks: { plan: Digest }; answers: LeaseRows };
  'adopt-lease': { asks: { plan: Digest; epoch: number; schema?: string }; answers: LeaseRows };
  /** Returns the id of the state that is stored in the root. */
  'mark-state': { asks: { state: StateContract; marking: Marking }; answers: string | null };
  announce: {
    asks: { plan: Digest; release: Digest; migrates?: true; leastStamp?: number; beforeStages?: true };
    answers: { stamp: number };
  };
  'pin-copy': { asks: { beforeStages?: true }; answers: 'pinned' };
  /** `ahead`: the activation is created in advance, for the next restart. */
  mint: { asks: { subject: Deployable; activation: string; ahead?: true }; answers: Activation };
  start: {
    asks: {
      subject: Deployable;
      document: Activation;
      replicas?: number;
      leastReady?: number;
      runsOneOffs?: true;
      isBehindData?: true;
      retriesRepairs?: true;
    };
    answers: WorkloadHandle;
  };
  scale: { asks: { handle: WorkloadHandle; count: number }; answers: 'scaled' };
  /** `back`: the release was admitted before. */
  'start-companion': {
    asks: { subject: Deployable; document: Activation; name: string; run: number; back: boolean };
    answers: CompanionRun;
  };
  'stop-companions': { asks: { activation: string; names: readonly string[]; graceMs: number }; answers: 'stopped' };
  /** Returns the process as it is now, or `null` if exactly this process is gone. */
  'observe-process': { asks: { handle: WorkloadHandle; release: Digest }; answers: ObservedRuntime | null };
  'publish-activation': { asks: { document: Activation; observed: ObservedRuntime }; answers: 'acknowledged' };
  'open-channel': { asks: { handle: WorkloadHandle }; answers: 'open' };
  'stage-route': { asks: { plan: Digest; members: readonly RouteMember[] }; answers: Staged };
  /** `over`: the claim that was read and that this one replaces. */
  'write-claim': { asks: { plan: Digest; claim: OwnerClaim; over: OwnerClaim | null }; answers: 'written' };
  /** `readers`: the running activations that will be asked to read the nonce back. */
  'write-nonce': { asks: { plan: Digest; nonce: string; readers: readonly string[] }; answers: 'written' };
  /** Returns whether the program read the nonce back from every store. */
  echo: { asks: { plan: Digest; activation: string; nonce: string }; answers: boolean };
  'end-process': {
    asks: { activation: string; handle: WorkloadHandle | null; graceMs: number } & NextBuild;
    answers: StopAnswer;
  };
  /** `round` tells apart the calls of one transaction. */
  'stop-kept': { asks: { round: string; graceMs: number; isFinal?: true } & NextBuild; answers: StopAnswer };
  'hold-route': { asks: { route: string; termMs: number } & HoldOptions; answers: 'held' };
  /** Waits for the requests that are open now, at most `withinMs`. */
  'await-requests': { asks: { route: string; withinMs: number }; answers: { tookMs: number } };
  /** Waits until the members can stop without cutting a request, at most `withinMs`. */
  'quiesce-route': { asks: { route: string; withinMs: number; options: QuiesceOptions }; answers: { tookMs: number } };
  /** Sets, renews or ends the candidate's share, and returns the tally. Only the next decision reads `clock`. */
  share: { asks: { route: string; order: ShareOrder | null; clock?: WindowClock }; answers: Tally | null };
  /** The route's tally, or `null` if it has no share. */
  'read-share': { asks: { route: string }; answers: Tally | null };
  'release-route': { asks: { route: string }; answers: 'released' };
  /** The number of open requests to a member. `null` if the proxy could not tell. */
  'in-flight': { asks: { route: string; incarnation: IncarnationKey }; answers: number | null };
  relinquish: {
    asks: { activation: string; requestId: string; epoch: number; termMs: number; withinMs: number };
    answers: RelinquishAnswer;
  };
  withdraw: { asks: { activation: string; requestId: string }; answers: 'withdrawn' };
  swap: {
    asks: {
      plan: Digest;
      move: LeaseMove;
      release: Digest | null;
      stateSchema: string;
      deadlineMs: number;
      overlap?: true;
    };
    answers: SwapAnswer;
  };
  'open-role': { asks: { plan: Digest; activation: string }; answers: 'open' };
  'lock-out': { asks: { state: StateContract; activation: string; deadlineMs: number }; answers: 'locked-out' };
  grant: { asks: { grant: Grant }; answers: 'delivered' };
  'publish-route': { asks: { staged: Staged }; answers: 'published' };
  'observe-route': {
    asks: { route: string; path: string | null; host?: string };
    answers: { incarnation: IncarnationKey | null; status: number | null; body: string | null };
  };
  /**
   * `heldWithinMs`: this engine did not begin the hold, so report counts only for a hold that began within this time.
   */
  confirm: {
    asks: { plan: Digest; activation: string; heldWithinMs?: number; searches?: Digest };
    answers: Confirmation;
  };
  'open-requests': {
    asks: { route: string; incarnation: IncarnationKey; withinMs: number };
    answers: number | null;
  };
  demote: { asks: { incarnation: IncarnationKey; activation: string }; answers: 'acknowledged' };
  'withdraw-expected': { asks: { incarnation: IncarnationKey }; answers: 'acknowledged' };
  /** `restore` is the transaction's id. `undoes`: schemas from before migrations, which are also accepted. */
  'verify-backup': {
    asks: {
      restore: string;
      plan: Digest;
      file: string;
      undoes?: readonly string[];
      restarts?: true;
      keepsDatabase?: true;
      fromService?: string;
    };
    answers: VerifiedBackup;
  };
  'replace-state': {
    asks: { plan: Digest; request: Omit<ReplaceRequest, 'plan'>; undoes?: readonly string[] };
    answers: Replaced;
  };
  'read-state': { asks: { plan: Digest }; answers: { state: Plan['state']; rows: Evidence<LeaseRows> } };
  'rehearse-migration': {
    asks: Pick<MigrationAsks, 'subject' | 'from' | 'migrations'> &
      Explicit & {
        incumbent?: Pick<Deployable, 'plan' | 'release'>;
        isSkippable?: true;
        newState?: true;
        isIncumbentBehind?: true;
        upgradeDatabase?: true;
        replay?: ReplayAsks;
      };
    answers: MigrationRehearsal & { tookMs: number };
  };
  'back-up': { asks: MigrationAsks & { version?: BackupVersion }; answers: MigrationBackup };
  migrate: { asks: MigrationAsks & { incumbent?: Pick<Deployable, 'plan' | 'release'> }; answers: MigrationEnd };
  /** `null`: the grant was never used. */
  'revoke-migration': { asks: MigrationAsks; answers: MigrationEnd | null };
  'compare-state': { asks: MigrationAsks; answers: 'unchanged' | 'may-differ' };
  /** Why a second process could not use the live files; `null` if it could. */
  'check-sharing': { asks: { plan: Digest }; answers: { unshared: string | null } };
  'discard-undo': { asks: MigrationAsks; answers: 'discarded' };
  'move-in': { asks: { subject: Deployable; step: MoveInStep }; answers: MoveInReport };
  retire: { asks: { activation: string }; answers: 'retired' };
  /** Removes all members from the plan's route, and reads the route back. */
  'empty-route': { asks: { plan: Digest }; answers: 'emptied' };
  /** Removes the plan's route, so that its port is free. */
  'remove-route': { asks: { plan: Digest }; answers: 'removed' };
  /** Makes `member` the route's only one, unless the route leads to another activation that still exists. */
  'restore-route': { asks: { plan: Digest; member: RouteMember }; answers: 'published' | 'left' };
  /** Retires the spare activation that continuity minted in advance, if there is one. */
  'retire-spare': { asks: object; answers: 'retired' };
  /** Closes the machine's connections to the plan's state, until its lease is prepared again. */
  'close-state': { asks: { plan: Digest }; answers: null };
  /** The freeze on the target, including that of the plan's steward. */
  'read-freeze': { asks: { plan: Digest | null }; answers: Evidence<Freeze> };
  /** Deletes one part of a target that is down. `transaction` is the removal, whose own record stays. */
  erase: { asks: { part: TargetPart; transaction: string; by: Requester }; answers: 'erased' };
  'order-replica': { asks: { transaction: string; replica: number; order: ReplicaOrder }; answers: 'ordered' };
  diagnosis: {
    asks: { activation: string; correlation: Correlation | null; process?: string };
    answers: ExitDiagnostics;
  };
}

export type EffectKind = keyof EffectShapes;
export type EffectOf<K extends EffectKind> = { readonly kind: K } & EffectShapes[K]['asks'];
export type Effect = { [K in EffectKind]: EffectOf<K> }[EffectKind];
export type EffectResult<K extends EffectKind> = EffectShapes[K]['answers'];

/** The newest result of one exact effect. A crash loses it. */
export interface EffectAnswer {
  readonly effect: Effect;
  readonly outcome: Outcome<unknown>;
  /** Monotonic milliseconds. */
  readonly atMs: number;
  readonly attempts: number;
}

const OVERTAKEN: ReadonlySet<EffectKind> = new Set([
  'plan',
  'materialize',
  'seal',
  'compare-contracts',
  'rehearse',
  'replay',
  'rehearse-migration',
  'await-requests',
  'quiesce-route',
  'back-up',
  'migrate',
  'compare-state',
  'check-sharing',
  'discard-undo',
  'move-in',
  'verify-backup',
  'replace-state',
  'open-channel',
  'announce',
  'pin-copy',
  'install-site',
  'check-site',
]);

/** Decisions do not wait for these effects, which can take minutes and can be aborted safely. */
export const isLong = (kind: EffectKind): boolean => OVERTAKEN.has(kind);
