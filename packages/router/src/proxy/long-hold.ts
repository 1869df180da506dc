import type { Timers } from '@idunn/kernel';

/**
 * A long hold applies while a deployment replaces a route's only member. It lets a request that no member can serve
 * wait longer than the contract allows. It outlasts the ordinary hold, so that requests wait for the next daemon if
 * this daemon dies.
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
