import type { Digest, Moment, Refusal } from '@idunn/kernel';
import { type WaitCode, type WaitFacts } from '@idunn/kernel/messages';
import type { IncidentCode } from '../../model/incident-code.ts';
import type { BackPhase, OutcomeName, Phase, SitePhase } from '../../model/phase.ts';
import type { DataVersion } from '../../records/data-version.ts';
import type { KindName, RecordOf } from '../../records/kinds.ts';
import type { Migration, OpenCut } from '../../records/migration.ts';
import type { Deployable } from '../../records/replica.ts';
import type { RolloutRecord } from '../../records/rollout.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { DeployState, ExpectedPause, ResultRecord } from '../../records/transaction.ts';
import type { Effect } from './effects.ts';

/** One line of the transaction's log. `atMs` is set if the phase was reached before it could be recorded. */
export interface Entered {
  readonly phase: Phase | BackPhase | SitePhase;
  readonly note?: string;
  readonly atMs?: number;
}

type Content =
  'plan' | 'incarnation' | 'activation' | 'takeover' | 'set-aside' | 'ready-proof' | 'data-version' | 'restore-group';

/** Content, proofs and consents that are written with the step. Never the records that the engine maintains itself. */
export type ExtraWrite =
  | { [K in Content]: { readonly kind: K; readonly id: string; readonly value: RecordOf<K> } }[Content]
  | { readonly kind: KindName; readonly id: string; readonly value: null };

/** One compare-and-swap: the next state and everything that becomes durable with it (I6). */
export interface Persist {
  readonly kind: 'persist';
  readonly state: DeployState;
  readonly entered: readonly Entered[];
  readonly target?: Partial<TargetRecord>;
  readonly migration?: Migration;
  readonly pause?: ExpectedPause;
  readonly stopsFirst?: true;
  /** Added to the warnings of the transaction's result. */
  readonly warnings?: readonly string[];
  /** The rollout's next record. The transaction's `staging` is derived from it. */
  readonly rollout?: RolloutRecord;
  readonly staging?: 'skipped';
  /** With an admission: the generation of the route that was seen to name the admitted replica. */
  readonly routeGeneration?: number;
  /** `null` clears the record of an unfinished migration. So does an admission. */
  readonly cut?: OpenCut | null;
  /** The part of a restore's intent that is recorded with the data's version. */
  readonly restore?: NonNullable<DataVersion['restore']>;
  /** A deployment that takes this transaction's place at the head of the queue. */
  readonly followedBy?: { readonly transaction: string; readonly ref: string };
  readonly extra?: readonly ExtraWrite[];
  readonly freeze?: {
    readonly phase: Phase | SitePhase;
    readonly record: Digest | null;
    readonly admittedAt: Moment | null;
  };
  /**
   * Restarts the phase's clock, pauses it for a freeze, or resumes it afterwards. By default the clock keeps running.
   */
  readonly clock?: 'restart' | 'freeze' | 'thaw';
  readonly foreignMs?: number;
  readonly result?: Pick<ResultRecord, 'outcome' | 'refusal' | 'incarnation' | 'revision'> &
    Partial<Pick<ResultRecord, 'writeGapMs' | 'requests'>>;
  /** Deletes the target's own record: the last write of a removal. */
  readonly forgets?: true;
  /** Removes the transaction from the queue. With `detach`, it continues in the draining run. */
  readonly leaves?: 'detach' | 'end';
}

export interface Act {
  readonly kind: 'act';
  readonly effect: Effect;
  /** Effects that may run concurrently with `effect`. */
  readonly beside?: readonly Effect[];
}

/** Every wait names its cause and its remedy, so that a deployment never hangs silently. */
export interface Wait extends WaitFacts {
  readonly kind: 'wait';
  readonly what: string;
  readonly remedy: string;
  /** The deadline in monotonic milliseconds. `null` if only the remedy ends the wait. */
  readonly untilMs: number | null;
  /** The time of the next check, in monotonic milliseconds. Events trigger earlier checks. */
  readonly wakeAtMs: number | null;
  /** The incident to keep open during this wait. */
  readonly incident?: IncidentCode;
}

/**
 * What the engine does next: write, act or pause. The restart controller writes another record and pauses without a
 * deadline, so it supplies those two cases. `reached` is the furthest phase of a handover that the evidence shows.
 */
export type Decision<Write = Persist, Pause = Wait> = (Write | Act | Pause) & { readonly reached?: Phase };

export const act = (effect: Effect): Act => ({ kind: 'act', effect });

interface WaitOptions {
  readonly untilMs?: number | null;
  readonly wakeAtMs?: number | null;
  readonly incident?: IncidentCode | undefined;
  readonly code?: WaitCode | undefined;
}

export const wait = (what: string, remedy: string, more: WaitOptions = {}): Wait => ({
  kind: 'wait',
  what,
  remedy,
  untilMs: more.untilMs ?? null,
  wakeAtMs: more.wakeAtMs ?? null,
  ...(more.incident === undefined ? {} : { incident: more.incident }),
  ...(more.code === undefined ? {} : { code: more.code }),
});

/** A wait that needs no operator. Its remedy only says how it ends. */
export const selfEndingWait = (what: string, remedy: string, more: WaitOptions = {}): Wait => ({
  ...wait(what, remedy, more),
  endsAlone: true,
});

type Changes = Partial<Omit<Persist, 'kind' | 'state'>>;

/** Records progress within a phase. */
export const persist = (state: DeployState, more: Changes = {}): Persist => ({
  kind: 'persist',
  state,
  entered: [],
  ...more,
});

/** Enters a phase: logs it and starts its clock. */
export function enter(state: DeployState, { note, ...more }: Changes & { note?: string | undefined } = {}): Persist {
  const { phase } = state;
  if (phase === 'queued') throw new Error('nothing enters the queue twice');
  return persist(state, { entered: [note === undefined ? { phase } : { phase, note }], clock: 'restart', ...more });
}

type About = Omit<NonNullable<Persist['result']>, 'outcome'>;

/** Ends the transaction. */
export const conclude = (state: DeployState, outcome: OutcomeName, about: About, more: Changes = {}): Persist =>
  persist(state, { leaves: 'end', ...more, result: { outcome, ...about } });

/** The build that a result names, and the reason if the transaction failed. */
export const resultAbout = (build: Deployable | null, why: Refusal | null): About => ({
  incarnation: build?.incarnation ?? null,
  revision: build?.revision ?? null,
  refusal: why,
});

export function earliest(times: readonly (number | null)[]): number | null {
  const known = times.filter((atMs) => atMs !== null);
  return known.length === 0 ? null : Math.min(...known);
}
