import type { VirtualTime } from '../virtual-time.ts';

/** How long the world keeps its full pace after the last activity, and the interval that it uses when idle. */
const STIRRED_MS = 150;
const AT_REST_MS = 400;

/**
 * Paces the users of the simulated world. They act at the requested rate around any activity, and slowly after a quiet
 * period. Idle time therefore costs almost nothing to simulate.
 */
export class Pace {
  readonly #time: VirtualTime;
  #stirredAtMs = 0;
  #resting = new Set<{ readonly everyMs: number; readonly action: () => void; readonly callOff: () => void }>();

  constructor(time: VirtualTime) {
    this.#time = time;
  }

  /** Signals activity in the world. */
  stir(): void {
    this.#stirredAtMs = this.#time.nowMs;
    if (this.#resting.size === 0) return;
    const resting = this.#resting;
    this.#resting = new Set();
    for (const { everyMs, action, callOff } of resting) {
      callOff();
      this.#time.aside(everyMs, action);
    }
  }

  /**
   * Runs the callback once, through `aside`. In an active world it runs after `everyMs`. In an idle world it waits for
   * activity, or for the idle interval.
   */
  after(everyMs: number, action: () => void): void {
    if (this.#time.nowMs - this.#stirredAtMs < STIRRED_MS) {
      this.#time.aside(everyMs, action);
      return;
    }
    const callOff = this.#time.aside(AT_REST_MS, () => {
      this.#resting.delete(rest);
      action();
    });
    const rest = { everyMs, action, callOff };
    this.#resting.add(rest);
  }
}
