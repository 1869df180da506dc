import type { Evidence, Json, Outcome } from '@idunn/kernel';
import type { Presence } from '@idunn/readiness';
import type { WorkloadHandle } from './workload-port.ts';

export interface Grant {
  readonly activation: string;
  readonly stateId: string;
  readonly epoch: number;
  /**
   * The previous lease holder keeps its routed process running until Idunn stops it. That holder may get such a grant
   * back under a higher epoch. Only set with the trait `keepsUnchanged`.
   */
  readonly overlaps?: true;
}

export type RelinquishAnswer =
  /** Writes in flight have finished. New writes are refused before they take effect. */
  | {
      readonly kind: 'relinquished';
      /**
       * CLOCK_MONOTONIC time of the last accepted write, in milliseconds like `Clock`. `null` if the process never
       * wrote.
       */
      readonly lastWriteAtMs: number | null;
    }
  | { readonly kind: 'silent'; readonly because: string };

export type ChannelEvent =
  /**
   * A presence whose two signatures and rising sequence were verified. Used for leases, health and continuity, never
   * for Ready.
   */
  | { readonly kind: 'presence'; readonly target: string; readonly activation: string; readonly presence: Presence }
  /**
   * The first write under an epoch, as signed by the program. Used only for the write gap. `atMs` is CLOCK_MONOTONIC.
   */
  | {
      readonly kind: 'first-write';
      readonly target: string;
      readonly activation: string;
      readonly epoch: number;
      readonly atMs: number;
    }
  | { readonly kind: 'closed'; readonly target: string; readonly activation: string };

/**
 * The lease connection to one process. It uses the socket in the activation directory, which the observed process owns.
 */
export interface ChannelPort {
  /**
   * Connects, verifies that the listening socket belongs to the handle's process, and proves both sides' keys. Safe to
   * repeat.
   */
  open(handle: WorkloadHandle): Promise<Outcome<'open'>>;
  /** Starts the attendant in advance, so that the next `open` does not have to. That `open` reports any failure. */
  prepareToAttend?(): Promise<void>;
  /** The newest signed report (presence) on this activation's connection, with its age on the monotonic clock. */
  presence(activation: string): Evidence<{ readonly presence: Presence; readonly ageMs: number }>;
  /**
   * The span in which the attendant was watching the program, in monotonic milliseconds. Only silence inside this span
   * is the program's own (I10). `null` for a program that sends its own presence.
   */
  listened?(activation: string): { readonly sinceMs: number; readonly untilMs: number } | null;
  /**
   * Asks the process to read the nonce back through its own open connections and sign it. Returns the nonces by store
   * id.
   */
  echo(activation: string, nonce: string, withinMs: number): Promise<Evidence<Readonly<Record<string, string>>>>;
  relinquish(
    activation: string,
    request: { readonly requestId: string; readonly epoch: number; readonly termMs: number },
    withinMs: number,
  ): Promise<RelinquishAnswer>;
  /** Cancels the handover. The process rereads its lease row, and resumes writing if the row still names it. */
  withdraw(activation: string, requestId: string): Promise<void>;
  grant(activation: string, grant: Grant): Promise<Outcome<'delivered'>>;
  /** The last probe reading of an attended program, for display. `null` if there is none. */
  lastReading?(activation: string): Promise<Json>;
  close(activation: string): Promise<void>;
  subscribe(listener: (event: ChannelEvent) => void): void;
}
