import type { Steward } from '@idunn/config';
import type { Digest, Evidence } from '@idunn/kernel';
import type { Stop, StopKind } from '../stops/record.ts';

export interface Freeze {
  /** Who set the freeze or hold. A steward's name comes from the binding, never from the record itself. */
  readonly by: string;
  readonly reason: string;
  readonly since: string;
  /** Digest of the record's exact bytes. */
  readonly record: Digest;
  /** The command that clears the freeze or hold. */
  readonly clearedBy: string;
  /** Other freezes or holds that are also in force. */
  readonly also?: readonly Freeze[];
  /** Other freezes or holds that could not be read. They count as in force. */
  readonly unreadable?: readonly string[];
}

/** Identifies a freeze or hold: of one target or the whole fleet, and set by the operator or a steward. */
export interface StopName {
  readonly kind: StopKind;
  /** `WHOLE_FLEET` for all targets. */
  readonly target: string;
  /** The steward's login as the binding names it. `null` for the operator's own freeze or hold. */
  readonly steward: string | null;
}

/** The current content of a freeze or hold file, engaged or clear. */
export interface StandingStop extends StopName {
  /** Who controls the freeze or hold, according to the file's owner: the steward or the fleet's user. */
  readonly holder: string;
  readonly stop: Evidence<Stop>;
  /** The command that clears or replaces the freeze or hold. */
  readonly clearedBy: string;
}

export type StopReader = Pick<FreezePort, 'read' | 'readHold'>;

/**
 * Reads the freezes and holds on a target. `absent` lets work proceed, while `seen` and `unknown` block it (I8, I10).
 */
export interface FreezePort {
  /** `steward` comes from the plan of the deployment that asks. */
  read(target: string, steward: Steward | null): Promise<Evidence<Freeze>>;
  /** Reads the hold, which suspends continuity and nothing else. */
  readHold(target: string): Promise<Evidence<Freeze>>;
  /**
   * Lists the files of all freezes and holds once, and returns a reader for one status of many targets. No decision may
   * use it (I8).
   */
  survey?(): Promise<StopReader>;
  /**
   * Returns every stop that has a file, and each of `known` even without one. Without this method, stop changes do not
   * reach the history.
   */
  standing?(known: readonly StopName[]): Promise<readonly StandingStop[]>;
  /** Calls `changed` whenever a freeze or hold file may have changed. Returns a function that unsubscribes. */
  watch?(changed: () => void): () => void;
}
