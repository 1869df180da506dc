import type { Timers } from '@idunn/kernel';

/**
 * While a deployment replaces the only member, a request that no member can serve may wait longer than the contract
 * allows. This outlasts the hold's term, so that requests wait for the next daemon if this one dies.
 */
export class LongHold {
  readonly #timers: Timers;
  readonly #givenUp: () => void;
  #withdraw: (() => void) | null = null;
  /** 0 while there is no long hold. */
  waitMs = 0;

  constructor(timers: Timers, givenUp: () => void) {
    this.#timers = timers;
    this.#givenUp = givenUp;
  }

  /** The long hold expires `waitMs` after its last renewal. */
  renew(waitMs: number): void {
    this.end();
    this.waitMs = waitMs;
    this.#withdraw = this.#timers.after(waitMs, () => this.giveUp());
  }

  /** Ends the long hold because no member is expected soon. */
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
