import { MARKS, startsWithMark } from '@idunn/kernel/messages';
import type { Replica } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { sinceMs } from '../steps/deadline.ts';
import type { Concern, ContinuityEvidence } from './restart-steps.ts';

export const KILLED_FOR_MEMORY = 'was killed because memory ran out';
/**
 * The first log note of a restart after a kill for lack of memory. The restart's `cause` stays `died`, because an
 * earlier Idunn must still be able to read the record.
 */
export const OUT_OF_MEMORY_NOTE = MARKS.outOfMemory;
/** The incident stays open until the service has run this long without another kill. */
const REPORTED_MS = 600_000;

export const wasOutOfMemory = (e: ContinuityEvidence, replica: Replica): boolean =>
  e.outOfMemory?.activation === replica.document.activation;

export const isAfterOutOfMemory = ({ log }: TransactionRecord): boolean => startsWithMark(log[0]?.note, 'outOfMemory');

/**
 * Reports a recent kill for lack of memory. The restart is too quick to open any other incident, and the kill is likely
 * to happen again.
 */
export function recentKill({ outOfMemory, now, target }: Pick<ContinuityEvidence, 'outOfMemory' | 'now' | 'target'>): {
  readonly concerns: readonly Concern[];
  readonly wakeAtMs: number | null;
} {
  const agoMs = outOfMemory === undefined ? null : sinceMs(outOfMemory.at, now);
  if (agoMs === null || agoMs >= REPORTED_MS) return { concerns: [], wakeAtMs: null };
  const detail = `${target.target} ${KILLED_FOR_MEMORY}, on the machine or at the service’s own limit`;
  return { concerns: [{ code: 'memory-low', detail }], wakeAtMs: now.monotonicMs + REPORTED_MS - agoMs };
}
