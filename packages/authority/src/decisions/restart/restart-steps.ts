import type { Plan } from '@idunn/config';
import type { Evidence, Moment } from '@idunn/kernel';
import type { ObservedRuntime } from '@idunn/readiness';
import type { IncidentCode } from '../../model/incident-code.ts';
import type { CompanionRun } from '../../ports/companion-port.ts';
import type { SleepOrder } from '../../ports/sleep-port.ts';
import type { ContinuityRecord } from '../../records/continuity.ts';
import type { ActivationRecord } from '../../records/operation.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { Decision, Wait } from '../steps/decision.ts';
import { type ActivationEvidence, type CommonEvidence, NOT_READ } from '../steps/evidence.ts';
import type { Steps } from '../steps/steps.ts';

/** Everything that continuity knows about one target when it decides. */
export interface ContinuityEvidence extends CommonEvidence {
  /** Unused identifiers. */
  readonly fresh: { readonly activation: string; readonly transaction: string };
  readonly record: ContinuityRecord;
  /** The plan of the current replica. */
  readonly plan: Plan;
  /** The deployment at the head of the queue. */
  readonly firstInQueue: TransactionRecord | null;
  readonly process: Evidence<ObservedRuntime>;
  /** The companions of the current replica. Absent if they were not read. */
  readonly companions?: Evidence<readonly CompanionRun[]>;
  /** The last activation that the kernel killed for lack of memory, and when that was found. */
  readonly outOfMemory?: { readonly activation: string; readonly at: Moment } | undefined;
  /** Since when too few pods are ready, in monotonic milliseconds. */
  readonly missingSinceMs?: number | undefined;
  /** An incident about a crash loop is open. */
  readonly isLoopOpen?: boolean;
  readonly sleep?: SleepOrder | undefined;
  readonly presence: ActivationEvidence['presence'];
  readonly correlation: ActivationEvidence['correlation'];
  /**
   * Whether the observer's current activation is a launch of this target. Read only if the record does not name that
   * activation.
   */
  readonly projected: { readonly activation: string; readonly issued: boolean } | null;
  /** The monotonic span in which Idunn listened to the process. Silence outside it proves nothing. */
  readonly listened: { readonly sinceMs: number; readonly untilMs: number };
}

/** A problem that an operator should look at. Its incident closes when the cause ends. */
export interface Concern {
  readonly code: IncidentCode;
  readonly detail: string;
}

/** The records that begin a restart: its transaction, its activation and the change to the target. */
export interface Begin {
  readonly transaction: TransactionRecord;
  /** `null` if the restart admits a stranded replica and launches nothing. */
  readonly activation: ActivationRecord | null;
  readonly target: Partial<TargetRecord>;
}

/** One compare-and-swap writes continuity's record and the restart that begins with it. */
interface RestartWrite {
  readonly kind: 'persist';
  readonly record: ContinuityRecord;
  readonly begin: Begin | null;
}

/** Continuity decides after every event, so the engine reads costly evidence only on request. */
interface Look {
  readonly kind: 'look';
  readonly at: 'process' | 'hold' | 'rows' | 'projected' | 'route' | 'companions' | 'pods';
}

export interface Rest extends Pick<Wait, 'wakeAtMs'> {
  readonly kind: 'rest';
  readonly concerns: readonly Concern[];
  /** What the next attempt waits for. `null` while nothing is wrong. */
  readonly wait: Pick<Wait, 'what' | 'remedy'> | null;
  /** When the next attempt is due, in monotonic milliseconds. */
  readonly attemptAtMs: number | null;
  /** Since when too few pods are ready. The engine passes it back in the evidence of the next decision. */
  readonly missingSinceMs?: number;
}

export type ContinuityDecision = Decision<RestartWrite, Look | Rest>;
export type RestartSteps<T = void> = Steps<T, ContinuityDecision>;

export const rest = (more: Partial<Omit<Rest, 'kind'>> = {}): Rest => ({
  kind: 'rest',
  concerns: [],
  wait: null,
  wakeAtMs: null,
  attemptAtMs: null,
  ...more,
});

export const saveRecord = (record: ContinuityRecord): ContinuityDecision => ({ kind: 'persist', record, begin: null });

/** Asks the engine for evidence that it has not read yet. A failed read is not retried. */
export function* lookAt(e: ContinuityEvidence, at: 'hold' | 'rows' | 'route'): RestartSteps {
  if (e[at] === NOT_READ) yield { kind: 'look', at };
}
