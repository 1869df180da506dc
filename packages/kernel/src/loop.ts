import type { Clock, Timers } from './clock.ts';

/** Runs a step repeatedly, never concurrently. A step returns the delay before the next one, and must not throw. */
export class Loop {
  readonly #ports: { readonly clock: Clock; readonly timers: Timers };
  readonly #step: (signal: AbortSignal) => Promise<number>;
  readonly #abort = new AbortController();
  #running: Promise<void> | null = null;
  #dueMs = Number.POSITIVE_INFINITY;
  #withdraw = (): void => {};
  #isEnded = false;

  constructor(
    ports: { readonly clock: Clock; readonly timers: Timers },
    step: (signal: AbortSignal) => Promise<number>,
  ) {
    this.#ports = ports;
    this.#step = step;
  }

  /** Schedules the next step within `delayMs`. A later call never postpones it. */
  within(delayMs: number): void {
    const { clock, timers } = this.#ports;
    const dueMs = Math.min(this.#dueMs, clock.monotonicMs() + delayMs);
    const isEarlier = dueMs < this.#dueMs;
    this.#dueMs = dueMs;
    if (this.#isEnded || this.#running !== null || !isEarlier) return;
    this.#withdraw();
    this.#withdraw = timers.after(delayMs, () => {
      this.#running = this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#dueMs = Number.POSITIVE_INFINITY;
    const waitMs = await this.#step(this.#abort.signal);
    const askedMs = this.#dueMs - this.#ports.clock.monotonicMs();
    [this.#running, this.#dueMs] = [null, Number.POSITIVE_INFINITY];
    this.within(Math.max(0, Math.min(waitMs, askedMs)));
  }

  /** Stops scheduling steps. Resolves when the current step has ended, which `signal` can abort. */
  async end(signal: AbortSignal = AbortSignal.abort()): Promise<void> {
    this.#isEnded = true;
    this.#withdraw();
    const abort = (): void => this.#abort.abort();
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort);
    await this.#running;
    signal.removeEventListener('abort', abort);
    abort();
  }
}
