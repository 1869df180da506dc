import type { Timers } from '@idunn/kernel';

/**
 * While a deployment replaces the only member, a request that nobody can serve may wait longer than the contract says.
 * This outlasts the hold's term, so that requests wait for the next daemon if this one dies.
 */
export class LongHold {
  readonly #timers: Timers;
  readonly #givenUp: () => void;
  #withdraw: (() => void) | null = null;
  /** 0 while there is none. */
  waitMs = 0;

  constructor(timers: Timers, givenUp: () => void) {
    this.#timers = timers;
    this.#givenUp = givenUp;
  }

  /** It is given up `waitMs` after its last renewal. */
  renew(waitMs: number): void {
    this.end();
    this.waitMs = waitMs;
    this.#withdraw = this.#timers.after(waitMs, () => this.giveUp());
  }

  /** No member is expected soon. */
  giveUp(): void {
    if (this.waitMs === 0) return;
    this.end();
    this.#givenUp();
  }

  end(): void {
    this.#withdraw?.();
    this.#withdraw = null;
    this.waitMs = 0;
  }
}
