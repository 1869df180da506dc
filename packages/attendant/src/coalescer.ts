import { type Machine, TOGETHER_MS } from '@idunn/workload/attending';
import { LIMITS } from './limits.ts';

/**
 * Batches non-urgent work at the next tick that all programs on this machine share. Signing and delivering presences in
 * a burst is far cheaper than one by one. A burst never exceeds what the receiver can queue, and the rest follows after
 * a pause.
 */
export class Coalescer {
  readonly #machine: Machine;
  /** Callbacks that wait for the next shared tick. */
  readonly #waiting = new Set<() => void>();
  /** Callbacks that run as soon as a burst has room. */
  readonly #due = new Set<() => void>();
  #isTimed = false;
  #isFlushing = false;

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  /** Calls `act` once at the next shared tick. Adding it again before then changes nothing. */
  add(act: () => void): void {
    this.#waiting.add(act);
    if (this.#isTimed) return;
    this.#isTimed = true;
    const delayMs = TOGETHER_MS - (this.#machine.monotonicMs() % TOGETHER_MS);
    this.#machine.after(Math.ceil(delayMs), () => this.#moment());
  }

  /** Calls `act` once, immediately unless too many callbacks are due at the same time. */
  soon(act: () => void): void {
    this.#due.add(act);
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    this.#machine.after(0, () => this.#flush());
  }

  drop(act: () => void): void {
    this.#waiting.delete(act);
    this.#due.delete(act);
  }

  #moment(): void {
    this.#isTimed = false;
    for (const act of this.#waiting) this.#due.add(act);
    this.#waiting.clear();
    if (!this.#isFlushing) this.#flush();
  }

  #flush(): void {
    for (const act of [...this.#due].slice(0, LIMITS.burst.presences)) {
      this.#due.delete(act);
      act();
    }
    this.#isFlushing = this.#due.size > 0;
    if (this.#isFlushing) this.#machine.after(LIMITS.burst.pauseMs, () => this.#flush());
  }
}
