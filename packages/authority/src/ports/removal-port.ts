import type { Outcome } from '@idunn/kernel';
import type { Requester } from '../records/requester.ts';

/**
 * Deletes what one machine keeps of a target whose processes are confirmed gone. The target's records still exist, so a
 * driver may read them to find the rest. Every call is safe to repeat.
 */
export interface RemovalPort {
  /** Deletes the target's activation directories, logs, releases, caches, keys, freezes, holds and stored secrets. */
  removeFiles(target: string, by: Requester): Promise<Outcome<'erased'>>;
  /** Deletes the stores of the target's state, with their lease rows and the owner claim. */
  removeState(target: string): Promise<Outcome<'erased'>>;
}
