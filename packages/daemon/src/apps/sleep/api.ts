import type { Outcome } from '@idunn/kernel';

/** What the rest of the daemon may ask about sleep. */
export interface SleepParts {
  isAsleep(target: string): boolean;
  /**
   * Wakes the service, its parts and what they link to, and keeps them awake until the result is disposed. A service
   * that is down or was never deployed is left alone.
   */
  keepAwake(target: string): Promise<Outcome<Disposable>>;
}
