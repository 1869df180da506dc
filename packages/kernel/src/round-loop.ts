import type { Timers } from './clock.ts';

/** The milliseconds until the next round. With `null`, the loop sets no timer and waits to be woken. */
type Delay = number | null;

/**
 * Runs periodic work in rounds, never two at once. Each round returns the delay before the next one.
 *
 * A round catches the faults that it expects. Any other fault goes to the caller that began the round, and is uncaught
 * if the timer began it. A round that returns no promise begins, ends and throws synchronously.
 */
export class RoundLoop {
  readonly #timers: Timers;
  readonly #round: () => Delay | Promise<Delay>;
  readonly #stop = new AbortController();
  /** Resolves when the round under way has ended, even with a fault. */
  #current: Promise<void> | null = null;
  #queued: Promise<void> | null = null;
  /** The shortest delay that `runIn` was given during the round under way. */
  #requestedMs: Delay = null;
  #cancelTimer: (() => void) | null = null;

  /** Nothing runs before the first call of `run`, `join` or `runIn`. */
  constructor(timers: Timers, round: () => Delay | Promise<Delay>) {
    this.#timers = timers;
    this.#round = round;
  }

  /** Aborts when `stop` is called. */
  get stopped(): AbortSignal {
    return this.#stop.signal;
  }

  /**
   * Begins a round now, and resolves when it has ended. If a round is already running, it may have missed the caller's
   * change. All calls during that round therefore share one more round after it.
   */
  run(): Promise<void> {
    if (this.#current === null) return this.stopped.aborted ? Promise.resolve() : this.#begin();
    this.#queued ??= this.#current.then(() => {
      this.#queued = null;
      return this.run();
    });
    return this.#queued;
  }

  /** Waits for the round under way, or runs one if there is none. */
  join(): Promise<void> {
    return this.#current ?? this.run();
  }

  /**
   * Schedules the next round, replacing any earlier timer. If a round is running, the delay counts from its end, and a
   * shorter delay that the round returns wins.
   */
  runIn(delayMs: Delay): void {
    this.#clearTimer();
    if (this.#current !== null) this.#requestedMs = shorter(this.#requestedMs, delayMs);
    else if (delayMs !== null && !this.stopped.aborted) {
      this.#cancelTimer = this.#timers.after(delayMs, () => void this.run());
    }
  }

  /** Ends the loop for good, and drops a queued round. Resolves when the round under way has ended. */
  stop(): Promise<void> {
    this.#stop.abort();
    this.#clearTimer();
    return this.#current ?? Promise.resolve();
  }

  #begin(): Promise<void> {
    this.#clearTimer();
    const ended = Promise.withResolvers<void>();
    this.#current = ended.promise;
    this.#requestedMs = null;
    const finish = (delayMs: Delay): void => {
      this.#current = null;
      this.runIn(shorter(delayMs, this.#requestedMs));
      ended.resolve();
    };
    const fail = (fault: unknown): never => {
      finish(null);
      throw fault;
    };
    try {
      const result = this.#round();
      if (result instanceof Promise) return result.then(finish, fail);
      finish(result);
      return ended.promise;
    } catch (fault) {
      return fail(fault);
    }
  }

  #clearTimer(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = null;
  }
}

const shorter = (one: Delay, other: Delay): Delay =>
  one === null || other === null ? (one ?? other) : Math.min(one, other);
