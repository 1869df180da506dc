import type { Clock } from '@idunn/kernel';
import { LIMITS } from '../limits.ts';

/** The time that all routes together may spend on compression in each second. */
export class CompressionBudget {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #sinceMs = 0;
  #spentMs = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  hasTime(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sinceMs >= 1_000) {
      this.#sinceMs = nowMs;
      this.#spentMs = 0;
    }
    return this.#spentMs < LIMITS.compressMsPerSecond;
  }

  spend<T>(work: () => T): T {
    const begunMs = this.#clock.monotonicMs();
    const result = work();
    this.#spentMs += this.#clock.monotonicMs() - begunMs;
    return result;
  }
}
