import { type Outcome, refusal, refused } from '@idunn/kernel';

/**
 * The ways in which a simulated driver's answer may be false. The simulator tells only lies that a second observation
 * can expose, because no guarantee survives a lie by the only source of a fact. So it never falsely reports that:
 *
 * - A process tree is gone, or a target or activation has no process. For a program that compares no lease row, its
 *   exit is the fence, and only the kernel can see that exit (I1).
 * - Rows are durable, or a record was committed. Nobody can detect a disk that lies about this (I6).
 * - An owner claim was written. That exclusive write beside the state is all that coordinates two fleets (I1).
 * - A lease row has moved. The driver commits the row where every program reads it. If the row does not confirm a
 *   grant, the program refuses that epoch forever, and nobody else writes meanwhile (I1).
 * - A program has read a nonce back, given up its lease or taken a grant. Only the program can sign these statements
 *   (I5). A build that lies is modelled as a behaviour instead.
 * - The observer is satisfied. Its signature is the definition of Ready (I4).
 * - A rehearsal passed, no freeze is engaged, or no request is open. Idunn has no second source (I7, I8, I12).
 *
 * The simulator does tell the opposite lies, where they can only make Idunn more careful.
 */
export interface Lies<T> {
  /** Reports success, but does nothing. */
  readonly claimed?: () => T;
  /** Reports failure, but does the work. */
  readonly denied?: () => T;
  /** Returns data about something other than what was requested. */
  readonly garbled?: () => T;
}
export type Lie = keyof Lies<unknown>;

/** A refusal of something that was done. */
export const denied = (): Outcome<never> => refused(refusal('driver-fault', 'The driver says that it failed.'));
