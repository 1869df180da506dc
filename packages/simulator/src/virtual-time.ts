import type { Clock, Timers } from '@idunn/kernel';

interface Due {
  readonly atMs: number;
  readonly order: number;
  /** `null` once the event is cancelled. */
  fire: (() => void) | null;
  /** The event resumes no promise, unless it calls `stir`. */
  readonly aside: boolean;
}

const before = (a: Due, b: Due): boolean => a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);

/** Scheduled events, earliest first (a binary heap). Events at the same instant keep their scheduling order. */
class Agenda {
  readonly #heap: Due[] = [];

  /** The next event that is not cancelled. */
  get next(): Due | undefined {
    while (this.#heap[0]?.fire === null) this.shift();
    return this.#heap[0];
  }

  push(due: Due): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(due);
    while (at > 0) {
      const above = (at - 1) >> 1;
      const parent = heap[above];
      if (parent === undefined || !before(due, parent)) break;
      heap[at] = parent;
      at = above;
    }
    heap[at] = due;
  }

  shift(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (;;) {
      const left = heap[2 * at + 1];
      const right = heap[2 * at + 2];
      if (left === undefined) break;
      const [child, below] = right !== undefined && before(right, left) ? [right, 2 * at + 2] : [left, 2 * at + 1];
      if (!before(child, last)) break;
      heap[at] = child;
      at = below;
    }
    heap[at] = last;
  }
}

/** Events that one run may process; a run that needs more is stuck in a loop. */
const EVENTS_LIMIT = 300_000;

/**
 * Virtual time jumps from one scheduled event to the next. Between two events, every promise that can continue does so,
 * so only the seed determines the order.
 */
export class VirtualTime {
  #nowMs = 1_000;
  #wallOffsetMs = 1_800_000_000_000;
  #standsSinceMs: number | null = null;
  #stoodMs = 0;
  #suspendedMs = 0;
  #order = 0;
  #boot = 1;
  #runs = 0;
  #stirred = false;
  readonly #due = new Agenda();
  events = 0;

  get nowMs(): number {
    return this.#nowMs;
  }

  readonly clock: Clock = this.#clock();

  #clock(): Clock {
    const boot = (): string => this.bootId;
    return {
      wallMs: () => this.#wallOffsetMs + this.#nowMs,
      monotonicMs: () => this.monotonicMs,
      get bootId() {
        return boot();
      },
    };
  }

  /** The monotonic clock's reading. That clock may have been stopped while time passed. */
  get monotonicMs(): number {
    return (this.#standsSinceMs ?? this.#nowMs) - this.#stoodMs;
  }

  /** Stops the monotonic clock for a while, so waits that use it take longer. */
  standStill(forMs: number): void {
    if (this.#standsSinceMs !== null) return;
    this.#standsSinceMs = this.#nowMs;
    this.after(forMs, () => {
      this.#stoodMs += this.#nowMs - (this.#standsSinceMs ?? this.#nowMs);
      this.#standsSinceMs = null;
    });
  }

  /**
   * Simulates a suspend during which the clocks keep running. All events that became due fire late, at the same time.
   */
  suspend(forMs: number): void {
    this.#nowMs += forMs;
    this.#suspendedMs += forMs;
  }

  get bootId(): string {
    return `boot-${this.#boot}`;
  }

  /** Makes the wall clock jump. This must not affect anything (F29). */
  stepWall(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }

  reboot(): void {
    this.#boot += 1;
  }

  readonly timers: Timers = { after: (delayMs, fire) => this.after(delayMs, fire) };

  after(delayMs: number, fire: () => void): () => void {
    return this.#add(delayMs, fire, false);
  }

  /**
   * Like `after`, for a callback that resumes no promise unless it calls `stir`. The run then need not wait for
   * promises.
   */
  aside(delayMs: number, fire: () => void): () => void {
    return this.#add(delayMs, fire, true);
  }

  /** Signals that the current event notified a listener. Promises that it resumed run before the next event. */
  stir(): void {
    this.#stirred = true;
  }

  #add(delayMs: number, fire: () => void, aside: boolean): () => void {
    this.#order += 1;
    const due: Due = { atMs: this.#nowMs + Math.max(0, delayMs), order: this.#order, fire, aside };
    this.#due.push(due);
    return () => {
      due.fire = null;
    };
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.after(delayMs, resolve);
    });
  }

  /**
   * Runs until `done` returns true or `untilMs` is reached, not counting suspended time. Returns whether `done` ended
   * the run.
   */
  async run(done: () => boolean, untilMs: number): Promise<boolean> {
    const suspendedMs = this.#suspendedMs;
    this.#runs += 1;
    try {
      // The caller may not be in a microtask. Enter one, so that pending promises run before the first tick.
      await Promise.resolve();
      for (;;) {
        await this.#settled();
        if (done()) return true;
        if (!this.#untilStirred(untilMs + this.#suspendedMs - suspendedMs)) return false;
      }
    } finally {
      this.#runs -= 1;
    }
  }

  /** Fires events in order until one may have resumed a promise. Returns whether the run should continue. */
  #untilStirred(untilMs: number): boolean {
    this.#stirred = false;
    while (!this.#stirred) {
      const next = this.#due.next;
      if (next === undefined || next.atMs > untilMs) {
        this.#nowMs = Math.max(this.#nowMs, untilMs);
        return false;
      }
      this.#due.shift();
      this.#nowMs = Math.max(this.#nowMs, next.atMs);
      this.events += 1;
      if (this.events > EVENTS_LIMIT) return false;
      this.#stirred = !next.aside;
      next.fire?.();
    }
    return true;
  }

  /**
   * Resolves once every microtask has run. Ticks run after the last microtask, but all in one batch. So with concurrent
   * runs, each waits for a turn of the event loop instead.
   */
  #settled(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#runs === 1) process.nextTick(resolve);
      else setImmediate(resolve);
    });
  }
}
