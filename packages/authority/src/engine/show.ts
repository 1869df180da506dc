// Converts times, waits and transactions into the forms that the API and its events show.

import type { Moment } from '@idunn/kernel';
import type { Entered, Wait } from '../decisions/steps/decision.ts';
import type { BackPhase, Phase } from '../model/phase.ts';
import { isFurther, replicaIn, targetOf } from '../model/replica-name.ts';
import { migrationView } from '../records/migration.ts';
import { requesterIn } from '../records/requester.ts';
import type { TransactionRecord } from '../records/transaction.ts';
import type { TransactionEvent, TransactionView, WaitNote } from './api.ts';

/** Formats a wall-clock time as ISO 8601. Caches the last result, because many events share one moment. */
export const isoAt = ({ wallMs }: Pick<Moment, 'wallMs'>): string => {
  if (wallMs !== last.wallMs) last = { wallMs, iso: new Date(wallMs).toISOString() };
  return last.iso;
};
let last = { wallMs: 0, iso: new Date(0).toISOString() };

/** Shows a monotonic time relative to the present wall clock, which may have jumped since. */
export const isoAtMs = (atMs: number, now: Moment): string => isoAt({ wallMs: now.wallMs + atMs - now.monotonicMs });

/** A wait, for display. Its deadline is converted using the current wall clock. */
export function noteOf(waiting: { readonly wait: Wait; readonly since: Moment }, now: Moment): WaitNote {
  const { wait, since } = waiting;
  const until = wait.untilMs === null ? null : isoAtMs(wait.untilMs, now);
  const { what, remedy, code, endsAlone = false, hasFault } = wait;
  return { what, since: isoAt(since), until, remedy, endsAlone, ...(code && { code }), ...(hasFault && { hasFault }) };
}

type PhaseEvent = Omit<Extract<TransactionEvent, { event: 'phase' }>, 'at' | 'target' | 'transaction'>;

/**
 * The events for newly entered phases. A phase that ended carries its duration, and a phase that began carries none.
 */
export function phaseEvents(
  before: TransactionRecord,
  after: TransactionRecord,
  entered: readonly Entered[],
  shown: readonly string[],
): readonly PhaseEvent[] {
  if (entered.length === 0) return [];
  const events: PhaseEvent[] = [];
  const newLines = after.log.slice(-entered.length);
  const previous = after.log.at(-entered.length - 1);
  if (previous !== undefined && before.log.length > 0) events.push(ended(previous));
  const announced = before.pause === undefined && after.pause !== undefined ? { pause: after.pause } : {};
  newLines.forEach((line, index) => {
    if (!shown.includes(line.phase))
      events.push({ event: 'phase', phase: line.phase as Phase, tookMs: null, note: line.note, ...announced });
    if (index < newLines.length - 1) events.push(ended(line));
  });
  return events;
}

const ended = ({ phase, tookMs, note }: TransactionRecord['log'][number]): PhaseEvent => ({
  event: 'phase',
  phase: phase as Phase,
  tookMs: tookMs ?? 0,
  note,
});

/** The transaction's kind, as shown to users. */
export const kindOf = ({ request }: TransactionRecord): TransactionView['kind'] =>
  request.kind === 'up' || request.kind === 'replicate' ? 'deploy' : request.kind;

/** Splits an internal name into the target and replica number shown to users. */
export const aboutOf = (name: string): { readonly target: string; readonly replica?: number } =>
  isFurther(name) ? { target: targetOf(name), replica: replicaIn(name) } : { target: name };

export function transactionView(
  tx: TransactionRecord,
  waiting: { readonly wait: Wait; readonly since: Moment } | null,
  now: Moment,
): TransactionView {
  const { incarnation, revision } = deployableIn(tx) ?? { incarnation: null, revision: null };
  return {
    id: tx.id,
    kind: kindOf(tx),
    ...aboutOf(tx.target),
    ...requesterIn(tx),
    phase: tx.state.phase,
    since: isoAt(tx.since),
    phases: tx.log.map(({ phase, at, tookMs, note }) => ({
      phase: phase as Phase | BackPhase,
      at: isoAt(at),
      tookMs,
      note,
    })),
    waitingOn: waiting === null ? null : noteOf(waiting, now),
    ...migrationView(tx.migration),
    ...(tx.pause && { pause: tx.pause }),
    incarnation: incarnation ?? tx.result?.incarnation ?? null,
    revision: revision ?? tx.result?.revision ?? null,
    freezes: tx.freezes.map(({ phase, record, admittedAt }) => ({
      phase: phase as Phase,
      record,
      admittedAt: admittedAt === null ? null : isoAt(admittedAt),
    })),
    result: tx.result,
  };
}

function deployableIn({ state }: TransactionRecord) {
  if ('candidate' in state) return state.candidate.subject;
  if ('passage' in state) return state.passage.successor.subject;
  if (state.phase === 'sealing' || state.phase === 'flipping')
    return state.site && { ...state.site, incarnation: null };
  if ('admitted' in state) return state.admitted;
  return 'subject' in state ? state.subject : null;
}
