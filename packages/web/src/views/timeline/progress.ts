import type { EventAnswer, TransactionAnswer } from '@idunn/client';

const CANCELLABLE = /^(?:queued|planned|materialized|seal|expected-|activation-|candidate-|warming|scaling)/;
const EXPIRABLE = /^(?:warming|incumbent-fenced|write-lease-granted|ready-observed|route-|flipping)/;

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
  const index = tx.phases.findIndex((entry) => entry.phase === phase);
  const existing = tx.phases[index];
  if (existing === undefined) {
    return { ...tx, phase, since: at, waitingOn: null, phases: [...tx.phases, { phase, at, tookMs, note }] };
  }
  const merged = { ...existing, tookMs: tookMs ?? existing.tookMs, note: note ?? existing.note };
  return { ...tx, phases: tx.phases.with(index, merged) };
}
