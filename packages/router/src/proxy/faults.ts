import type { Timers } from '@idunn/kernel';
import { LIMITS } from '../limits.ts';

/** Counts internal faults on one route. `changed` is called when they begin to repeat, and when they stop. */
export class Faults {
  readonly #timers: Timers;
  readonly #changed: () => void;
  #withdraw: (() => void) | null = null;
  total = 0;
  /** The count since the last quiet period. */
  lately = 0;

  constructor(timers: Timers, changed: () => void) {
    this.#timers = timers;
    this.#changed = changed;
  }

  add(): void {
    this.total++;
    this.lately++;
    this.#withdraw?.();
    this.#withdraw = this.#timers.after(LIMITS.faultsOverMs, () => {
      const repeated = this.lately >= LIMITS.repeatedFaults;
      this.lately = 0;
      if (repeated) this.#changed();
    });
    if (this.lately === LIMITS.repeatedFaults) this.#changed();
  }
}
