import { absent } from '@idunn/kernel';
import type { Phase, SitePhase } from '../../model/phase.ts';
import type { Freeze } from '../../ports/freeze-port.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { nextLookMs } from '../steps/deadline.ts';
import { type Persist, persist, wait } from '../steps/decision.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import type { Steps } from '../steps/steps.ts';

/** True for a transaction that launches the same release again. A hold suspends it; a freeze does not (I8). */
export const isRestart = ({ request }: Pick<TransactionRecord, 'request'>): boolean =>
  request.kind === 'restart' || request.kind === 'continuity';

/** Describes each engaged freeze or hold: who set it, why, since when, and how to clear it. */
export function stopNote(stop: 'freeze' | 'hold', { by, reason, since, also = [], unreadable = [] }: Freeze): string {
  const others = also.map((other) => `${stopNote(stop, other)}, cleared by: ${other.clearedBy}`);
  return [`the ${stop} of ${by}: ${reason} (since ${since})`, ...others, ...unreadable].join('; and ');
}

/**
 * The stop that applies to a transaction: the hold for a restart, and otherwise the freeze. Neither blocks an arrival,
 * because the region reads the hold before it takes a service.
 */
const stopFor = (tx: TransactionRecord, e: DeployEvidence): DeployEvidence['freeze'] =>
  tx.request.kind === 'arrive' ? absent : isRestart(tx) ? e.hold : e.freeze;

/**
 * True if the freeze or hold that paused the clock was cleared. `decide` resumes the clock before it checks any
 * deadline.
 */
export const isThawed = (tx: TransactionRecord, e: DeployEvidence): boolean =>
  tx.clock.frozenSince !== null && stopFor(tx, e).kind === 'absent';

/**
 * Runs before each irreversible step (I8). An engaged or unreadable freeze blocks the transaction and pauses its clock.
 * Returns the reading that let the transaction pass, for the caller to record.
 */
export function* passFreeze(
  tx: TransactionRecord,
  e: DeployEvidence,
  phase: Phase | SitePhase,
): Steps<Required<Persist>['freeze']> {
  const reading = stopFor(tx, e);
  if (reading.kind === 'absent') return { phase, record: null, admittedAt: e.now };

  const record = reading.kind === 'seen' ? reading.value.record : null;
  const freeze = { phase, record, admittedAt: null };
  if (tx.clock.frozenSince === null) yield persist(tx.state, { freeze, clock: 'freeze' });
  const last = tx.freezes.at(-1);
  if (last?.phase !== phase || last.record !== record || last.admittedAt !== null) yield persist(tx.state, { freeze });

  const wakeAtMs = nextLookMs(e);
  const stop = isRestart(tx) ? 'hold' : 'freeze';
  if (reading.kind === 'seen') return yield wait(stopNote(stop, reading.value), reading.value.clearedBy, { wakeAtMs });
  const remedy = 'run that command as the owner of its directory';
  return yield wait(`a ${stop} that cannot be read: ${reading.because}`, remedy, { wakeAtMs });
}
