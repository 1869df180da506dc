import type { EventAnswer, TransactionAnswer } from '@idunn/client';

const WELL = new Set(['admitted', 'restored', 'unchanged', 'done']);
const TURNING = new Set(['aborting', 'returning']);
const CANCELLABLE = /^(?:queued|planned|materialized|seal|expected-|activation-|candidate-|warming|scaling)/;
const EXPIRABLE = /^(?:warming|incumbent-fenced|write-lease-granted|ready-observed|route-|flipping)/;

export const wentWell = (outcome: string): boolean => WELL.has(outcome);

/** Which of cancel and expire to offer. The daemon makes the final decision. */
export function withdrawalsOf({ kind, phase }: Pick<TransactionAnswer, 'kind' | 'phase'>): ('cancel' | 'expire')[] {
  const isAutomatic = kind === 'continuity' || kind === 'leave';
  const isLaunching = kind === 'continuity' && CANCELLABLE.test(phase);
  return [
    ...(CANCELLABLE.test(phase) && !isAutomatic ? (['cancel'] as const) : []),
    ...(EXPIRABLE.test(phase) || isLaunching ? (['expire'] as const) : []),
  ];
}

/** Applies one event to the transaction. An event may arrive twice, so phases are matched by name. */
export function withEvent(tx: TransactionAnswer, event: EventAnswer): TransactionAnswer {
  if (event.event === 'wait') return { ...tx, waitingOn: event.wait };
  if (event.event === 'outcome') return { ...tx, result: event, since: event.at, waitingOn: null };
  if (event.event !== 'phase') return tx;
  const { phase, at, tookMs, note } = event;
  const known = tx.phases.findIndex((one) => one.phase === phase);
  const before = tx.phases[known];
  if (before === undefined) {
    return { ...tx, phase, since: at, waitingOn: null, phases: [...tx.phases, { phase, at, tookMs, note }] };
  }
  const line = { ...before, tookMs: tookMs ?? before.tookMs, note: note ?? before.note };
  return { ...tx, phases: tx.phases.with(known, line) };
}

export interface PhaseBar {
  readonly phase: string;
  readonly note: string | null;
  readonly tookMs: number;
  /** `stopped`: the transaction started to roll back or failed in this phase. */
  readonly state: 'reached' | 'stopped' | 'running' | 'waiting';
  /** Fractions of the total duration, from 0 to 1. */
  readonly start: number;
  readonly length: number;
}

/** Lays the phases end to end. Uses the daemon's durations, and timestamps only where it reported none (F29). */
export function barsOf(tx: TransactionAnswer, nowMs: number): PhaseBar[] {
  const { phases, result, waitingOn } = tx;
  // A transaction that needs an operator has an outcome, but keeps retrying.
  const isOpen = result === null || result.outcome === 'operator-required';
  const endMs = isOpen ? nowMs : Date.parse(tx.since);
  const lines = phases.map(({ phase, at, tookMs, note }, index) => {
    const next = phases[index + 1];
    const hasTurned = next === undefined ? result !== null && !wentWell(result.outcome) : TURNING.has(next.phase);
    const going = waitingOn === null ? 'running' : 'waiting';
    const over = hasTurned || TURNING.has(phase) ? 'stopped' : 'reached';
    const untilMs = next === undefined ? endMs : Date.parse(next.at);
    const state: PhaseBar['state'] = next === undefined && result === null ? going : over;
    return { phase, note, state, tookMs: tookMs ?? Math.max(0, untilMs - Date.parse(at)) };
  });
  const wholeMs = lines.reduce((sum, { tookMs }) => sum + tookMs, 0) || 1;
  let passedMs = 0;
  return lines.map((line) => {
    const start = passedMs / wholeMs;
    passedMs += line.tookMs;
    return { ...line, start, length: line.tookMs / wholeMs };
  });
}
