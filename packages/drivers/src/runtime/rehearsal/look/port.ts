import type { Duplex } from 'node:stream';
import type { ReplayChange, StateChange } from '@idunn/authority';
import type { Outcome } from '@idunn/kernel';
import type { ReleaseProgress } from '@idunn/release';

/** No copy for a look runs longer than this, however much it is used. */
export const LOOK_LIMIT_MS = 8 * 3_600_000;

/** `incumbent` is set if the operator has allowed a database's upgrade, which needs the old version's programs. */
export type LookOrders = Omit<ReplayChange, 'orders'> & Pick<StateChange, 'incumbent'>;

/** A version that is healthy on its copy. */
export interface ServingCopy {
  /** What the copy lacks. */
  readonly warnings: readonly string[];
  /** Opens a connection to a further website, or else to the first. `null` if that website does not run. */
  connect(website?: string): Promise<Duplex | null>;
}

export interface LookListener {
  readonly progress: ReleaseProgress;
  readonly ready: (copy: ServingCopy) => void;
}

export interface LookPort {
  /**
   * Runs a version on a fresh copy of the state until `signal` aborts. The copy has no network, and no other work waits
   * for it. A refusal says why it did not start, or why it ended early.
   */
  run(orders: LookOrders, signal: AbortSignal, listener: LookListener): Promise<Outcome<unknown>>;
}
