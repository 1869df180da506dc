import type {
  CommandRequest,
  EventAnswer,
  Followed,
  OutcomeEvent,
  OutcomeNameAnswer,
  RefusalAnswer,
  StagedStatus,
  TransactionAnswer,
  WaitNoteAnswer,
} from '@idunn/client';
import { advance, NO_STAGE_HISTORY, type StageHistory } from '@idunn/client/steps';

export interface PhaseLine {
  readonly phase: string;
  readonly atMs: number;
  /** `null` while this is the current phase. */
  readonly tookMs: number | null;
  readonly note: string | null;
}

/** What is known of one transaction, folded from its snapshot and events. */
export interface TransactionProgress {
  readonly target: string;
  readonly transaction: string;
  /** The command that is being followed, if known. */
  readonly request?: CommandRequest['kind'];
  /** Set for a restore of only this path. */
  readonly restoredPath?: string | undefined;
  readonly ahead: number;
  readonly phases: readonly PhaseLine[];
  /** The same progress, as user-facing stages. */
  readonly stageHistory: StageHistory;
  readonly wait: WaitNoteAnswer | null;
  /** The running step inside the current phase, and its last message. */
  readonly step: { readonly step: string; readonly text: string } | null;
  /** Set while the transaction goes through the stages of a policy. */
  readonly rollout?: StagedStatus | undefined;
  /** Set while the daemon is unreachable. */
  readonly lost: RefusalAnswer | null;
  readonly outcome: OutcomeEvent | null;
}

export const noProgress = (target: string, transaction: string): TransactionProgress => ({
  target,
  transaction,
  ahead: 0,
  phases: [],
  stageHistory: NO_STAGE_HISTORY,
  wait: null,
  step: null,
  lost: null,
  outcome: null,
});

export type Reported = Followed | { readonly kind: 'rollout'; readonly rollout: StagedStatus };

export interface Reporter {
  told(followed: Reported): void;
  /** The latest known progress. */
  readonly progress: TransactionProgress;
  /** Leaves the screen as it is and stops drawing. */
  end(): void;
}

/**
 * Applies one report to the progress. A duplicate or late report changes nothing, because phases are identified by
 * name.
 */
export function fold(progress: TransactionProgress, followed: Reported): TransactionProgress {
  const next = withReported(progress, followed);
  return {
    ...next,
    stageHistory: advance(progress.stageHistory, next, followed.kind === 'event' ? followed.event : null),
  };
}

function withReported(progress: TransactionProgress, followed: Reported): TransactionProgress {
  switch (followed.kind) {
    case 'rollout':
      return { ...progress, rollout: followed.rollout };
    case 'lost':
      return { ...progress, lost: followed.refusal, rollout: undefined };
    case 'snapshot':
      return fromSnapshot({ ...progress, lost: null }, followed.transaction);
    case 'event':
      return fromEvent({ ...progress, lost: null }, followed.event);
  }
}

function fromSnapshot(progress: TransactionProgress, transaction: TransactionAnswer): TransactionProgress {
  const phases = transaction.phases.map(({ phase, at, tookMs, note }) => ({
    phase,
    atMs: Date.parse(at),
    tookMs,
    note,
  }));
  const { id, target, since, result, switched, waitingOn } = transaction;
  const outcome: OutcomeEvent | null =
    result === null
      ? null
      : { event: 'outcome', at: since, target, transaction: id, ...result, ...(switched && { switched }) };
  return {
    ...progress,
    phases: closed(phases, outcome === null ? null : Date.parse(outcome.at)),
    wait: waitingOn,
    outcome,
  };
}

function fromEvent(progress: TransactionProgress, event: EventAnswer): TransactionProgress {
  switch (event.event) {
    case 'queued':
      return { ...progress, ahead: event.ahead };
    case 'phase': {
      const line = { phase: event.phase, atMs: Date.parse(event.at), tookMs: event.tookMs, note: event.note };
      const known = progress.phases.findIndex(({ phase }) => phase === event.phase);
      const phases = known === -1 ? [...progress.phases, line] : progress.phases.with(known, line);
      return { ...progress, phases: closed(phases, null), wait: null, step: null, rollout: undefined };
    }
    case 'wait':
      return { ...progress, wait: event.wait };
    case 'incident':
      return progress;
    case 'progress':
      return { ...progress, step: { step: event.step, text: event.text } };
    case 'outcome':
      return {
        ...progress,
        outcome: event,
        wait: null,
        step: null,
        phases: closed(progress.phases, Date.parse(event.at)),
      };
  }
}

/** How a phase ended. `stopped` if the transaction turned back or ended in it, so that it was never reached. */
export type PhaseEnd = 'reached' | 'stopped';

/**
 * The finished phases, each with how it ended. A finished phase is held back until its successor is known, which the
 * daemon reports right afterwards.
 */
export function overPhases({
  phases,
  outcome,
}: TransactionProgress): { readonly line: PhaseLine; readonly end: PhaseEnd }[] {
  return phases.flatMap((line, index) => {
    const next = phases[index + 1];
    if (line.tookMs === null || (next === undefined && outcome === null)) return [];
    const turned = next === undefined ? outcome !== null && !WELL.has(outcome.outcome) : isTurning(next.phase);
    return [{ line, end: turned || isTurning(line.phase) ? 'stopped' : 'reached' }];
  });
}

const WELL: ReadonlySet<OutcomeNameAnswer> = new Set(['admitted', 'restored', 'unchanged', 'done']);

const isTurning = (phase: string): boolean => phase === 'aborting' || phase === 'returning';

/** If the daemon gave no duration for a finished phase, uses the time until the next phase or the end. */
function closed(phases: readonly PhaseLine[], endMs: number | null): readonly PhaseLine[] {
  return phases.map((line, index) => {
    const overMs = phases[index + 1]?.atMs ?? endMs;
    return line.tookMs !== null || overMs === null ? line : { ...line, tookMs: Math.max(0, overMs - line.atMs) };
  });
}
