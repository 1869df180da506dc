import type { NamedPolicy, Plan, SealedRelease } from '@idunn/config';
import { type Digest, type Evidence, type Moment, type Outcome, type Refusal, unknown } from '@idunn/kernel';
import type { Expected, IncarnationKey, ObservedRuntime, Presence } from '@idunn/readiness';
import type { GraphEvidence } from '../../model/graph-evidence.ts';
import type { MachineEvidence } from '../../model/machine-evidence.ts';
import type { RestoreGroupEvidence } from '../../model/restore-group-evidence.ts';
import type { SiteEvidence } from '../../model/site-effects.ts';
import { DEFAULT_CAPABILITIES, type DriverCapabilities } from '../../ports/capabilities.ts';
import type { Freeze } from '../../ports/freeze-port.ts';
import type { WorkloadHandle } from '../../ports/handle.ts';
import type { HomeStanding } from '../../ports/home-port.ts';
import type { LeaseRows, OwnerClaim } from '../../ports/lease-port.ts';
import type { Correlation } from '../../ports/observer-port.ts';
import type { PodSetReport } from '../../ports/pod-port.ts';
import type { FurtherReplica, ReplicaState } from '../../ports/replica-port.ts';
import type { RouteState } from '../../ports/route-port.ts';
import type { RunningLaunch } from '../../ports/workload-port.ts';
import type { DataVersionRecord } from '../../records/data-version.ts';
import type { TakeoverRecord } from '../../records/operation.ts';
import type { ExpectedLive } from '../../records/preconditions.ts';
import type { BarredBuilds } from '../../records/release.ts';
import type { RestoreCode } from '../../records/restore.ts';
import type { RolloutRecord } from '../../records/rollout.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { TrustEvidence } from '../checks/trust.ts';
import { effectKey } from './effect-keys.ts';
import type { Effect, EffectAnswer, EffectKind, EffectOf, EffectResult } from './effects.ts';

/** The evidence about one activation. Anything not read for this decision is unknown, never absent (I10). */
export interface ActivationEvidence {
  readonly found: Evidence<WorkloadHandle>;
  readonly process: Evidence<ObservedRuntime>;
  /** The activation's signed presence on the lease connection. Used for leases and health, never for Ready. */
  readonly presence: Evidence<{ readonly presence: Presence; readonly ageMs: number }>;
  /** The observer's signed report on the activation's incarnation. */
  readonly correlation: Evidence<Correlation>;
}

/** The progress of the current handover, kept only in the daemon's memory. */
export interface Marks {
  /** When each phase of the handover was first seen reached, in monotonic milliseconds. */
  readonly reached: Readonly<Record<string, number>>;
  /** Maps each activation to the CLOCK_MONOTONIC time of its first write, with the epoch that it signed. */
  readonly firstWrites: Readonly<Record<string, { readonly epoch: number; readonly atMs: number }>>;
  /** Maps each activation to the Ready receipt that the observer last reported. */
  readonly receipts: Readonly<Record<string, NonNullable<Correlation['ready']>>>;
}

/** The observer's verdict on one admitted incarnation, since the observer's link came up. */
export interface VerdictStatus {
  readonly incarnation: IncarnationKey;
  readonly activation: string;
  /** Unknown until the observer judges it again, regardless of any verdict on an earlier link (I10). */
  readonly verdict: Evidence<'agreed' | 'disagreed'>;
  /** An unknown verdict blocks deployments until this time, in monotonic milliseconds. */
  readonly untilMs: number;
}

export interface RolloutEvidence {
  readonly record: RolloutRecord | null;
  readonly policy: Evidence<NamedPolicy>;
  readonly canShare: boolean;
  /** Continuity cannot begin its next restart now. */
  readonly restartWaits: boolean;
  /** The best state among the further replicas. */
  readonly further?: ReplicaState | undefined;
  /** A `down` or `remove` that is queued behind the rollout's stages. */
  readonly stop?: Pick<TransactionRecord, 'id' | 'actor' | 'request'> | undefined;
}

export interface StateEvidence {
  /** The id of the state that was seen in the root. `null` if none was seen. */
  readonly id: string | null;
  /** Why the observed state is not the one that the target had. */
  readonly gone: Refusal | null;
}

/**
 * The evidence shared by transactions and the restart controller. Serializable, so that the simulator can replay a
 * step.
 */
export interface CommonEvidence {
  readonly now: Moment;
  /** The capabilities of the target's workload driver and of the route driver. Read them through `can`. */
  readonly capabilities?: DriverCapabilities;
  /** Absent if the target is on the daemon's own machine. */
  readonly machine?: MachineEvidence | undefined;
  /** Read again for each decision. Absent if the engine has no region. */
  readonly home?: HomeStanding | undefined;
  /** Absent while no build is retired or revoked. Read it through `passPermit`. */
  readonly barred?: BarredBuilds | undefined;
  readonly target: TargetRecord;
  readonly answers: Readonly<Record<string, EffectAnswer>>;
  /** Keys of the effects that are still running. */
  readonly running: readonly string[];
  /** The hold, which suspends restarts. Read only for a restart. */
  readonly hold: Evidence<Freeze>;
  readonly rows: Evidence<LeaseRows>;
  /**
   * The process of a lease holder that is neither the incumbent nor the candidate. `issued`: this target minted its
   * activation.
   */
  readonly holder: { readonly issued: boolean; readonly found: Evidence<WorkloadHandle> };
  readonly route: Evidence<RouteState>;
  /** In a cluster, the pods of the transaction's launch. In `scaling` and for continuity, the current replica's. */
  readonly pods?: Evidence<PodSetReport> | undefined;
}

/** All the evidence for a transaction's decision. */
export interface DeployEvidence extends CommonEvidence {
  /** Unused identifiers. An identifier is used up only when a decision persists it. */
  readonly fresh: { readonly activation: string; readonly nonce: string; readonly request: string };
  readonly plans: Readonly<Record<Digest, Plan>>;
  /** The plans of the retained releases that share their commit with another. */
  readonly retainedPlans?: Readonly<Record<Digest, Plan>>;
  /** See `WatchPort`. */
  readonly lastGoodRelease?: string | undefined;
  readonly incarnations: Readonly<Record<string, { readonly expected: Expected; readonly release: SealedRelease }>>;
  readonly marks: Marks;
  readonly slots: Readonly<Record<string, ActivationEvidence>>;
  readonly freeze: Evidence<Freeze>;
  /** Seen if the observer's target is admitted and its link is not known to be down. */
  readonly observer: Evidence<'up'>;
  /** The fleet's admitted incarnations that the observer has not judged since its link came up. */
  readonly standing: readonly VerdictStatus[];
  readonly claim: Evidence<OwnerClaim>;
  readonly consent: TakeoverRecord | null;
  /** The last reading of the current plan's state root. Absent for a target without state. */
  readonly state?: StateEvidence;
  /** Read in `scaling`, in `stopping` and around an exclusive deployment. */
  readonly replicas?: readonly FurtherReplica[];
  /** The record may be stale, so read it through `data-version/version.ts`. */
  readonly dataVersion?: DataVersionRecord | null;
  /** For a command with preconditions. It may be absent once the switch has begun. */
  readonly expectedLive?: ExpectedLive;
  /** Set while a restore with its code is planned. */
  readonly restoreCode?: RestoreCode;
  /** Set for a deployment that only resumes the target after a move. */
  readonly isResuming?: true;
  /** Set if an app is restored with its parts. */
  readonly restoreGroup?: RestoreGroupEvidence;
  /** `processType` is set for a job of the binding. Absent while no job runs. */
  readonly runningJobs?: readonly { readonly job: string; readonly processType?: string | undefined }[];
  readonly site?: SiteEvidence;
  /** Absent if the transaction cannot be in rollout stages now. */
  readonly rollout?: RolloutEvidence;
  /** Absent if no trust rule applies to the transaction's build. Read it through `passPermit`. */
  readonly trust?: TrustEvidence;
  /** Idunn is taking a revoked or lapsed build off the target, concurrently with this transaction. */
  readonly isTakingOff?: true;
  /** A `down`, `remove` or `restore` has waited for `PATIENCE_MS`. Read only during a wait for a store. */
  readonly overdueStop?: 'keeps-state' | 'drops-state';
  /** The target's other launches that may be running. Read before a launch that cannot overlap. */
  readonly others: Evidence<readonly RunningLaunch[]>;
  /** Absent if the phase needs nothing from other targets. */
  readonly graph?: GraphEvidence;
  /** This transaction's planning has had to install a tool. */
  readonly installsTools?: true;
  /** How long this phase's background work has waited for CPU or in a queue. */
  readonly waitedMs?: number;
  /** Set during planning to the binding's machine, if that or the plan's machine differs from the record's. */
  readonly boundTo?: string | undefined;
  readonly isBoundToCluster?: true;
}

export const NOT_READ: Evidence<never> = Object.assign(unknown('not read'), { isUnread: true });

/** Whether the evidence has not been read yet. Its kind cannot tell, because a failed read is `unknown` too. */
export const isUnread = (evidence: Evidence<unknown>): boolean => 'isUnread' in evidence;
export const UNREAD_SLOT: ActivationEvidence = {
  found: NOT_READ,
  process: NOT_READ,
  presence: NOT_READ,
  correlation: NOT_READ,
};

export const can = (e: CommonEvidence): DriverCapabilities => e.capabilities ?? DEFAULT_CAPABILITIES;

/** The boot of the target's machine, to which its processes belong. */
export const bootOf = (e: Pick<CommonEvidence, 'machine' | 'now'>): string => e.machine?.bootId ?? e.now.bootId;

export const slotOf = (e: DeployEvidence, activation: string): ActivationEvidence => e.slots[activation] ?? UNREAD_SLOT;

/** The activation's process was seen to be gone. */
export const isGone = (e: DeployEvidence, id: string): boolean => slotOf(e, id).process.kind === 'absent';

/** The activation is gone or was asked to stop. */
export const isEnded = (e: DeployEvidence, activation: string): boolean =>
  [...e.running, ...Object.keys(e.answers)].includes(`end-process ${activation}`) ||
  e.slots[activation]?.process.kind === 'absent';

export const isRunning = (e: CommonEvidence, effect: Effect): boolean =>
  e.running.length > 0 && e.running.includes(effectKey(effect));

export type AnswerOf<K extends EffectKind> = Omit<EffectAnswer, 'outcome'> & {
  readonly outcome: Outcome<EffectResult<K>>;
};

/** The result of exactly this effect, if this engine process has one. */
export const answerTo = <K extends EffectKind>(e: CommonEvidence, effect: EffectOf<K>): AnswerOf<K> | undefined =>
  e.answers[effectKey(effect as Effect)] as AnswerOf<K> | undefined;

export function planOf(e: DeployEvidence, digest: Digest): Plan {
  const plan = e.plans[digest];
  if (plan === undefined) throw new Error(`the plan ${digest} was not loaded`);
  return plan;
}

export function incarnationOf(e: DeployEvidence, key: string): { expected: Expected; release: SealedRelease } {
  const incarnation = e.incarnations[key];
  if (incarnation === undefined) throw new Error(`the incarnation ${key} was not loaded`);
  return incarnation;
}
