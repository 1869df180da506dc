import type { Clock, Timers } from '@idunn/kernel';
import { LIMITS } from '../limits.ts';
import type { Budget } from './budget.ts';

/** Why a request leaves the queue. */
export type Departure = 'switched' | 'released' | 'expired';

export interface Waiting {
  /**
   * `connection`: a free connection, if the route limits them. `candidate`: a free connection to a share's candidate.
   */
  readonly awaits: 'switch' | 'connection' | 'candidate';
  readonly website: string;
  readonly bytes: number;
  readonly withinMs: number;
  /** Called once, in the order of arrival for `switched` and `released`. */
  readonly depart: (departure: Departure, waitedMs: number) => void;
}

interface Place {
  readonly waiting: Waiting;
  readonly sinceMs: number;
  readonly withdrawTimer: () => void;
}

/** A FIFO queue of waiting requests, limited in time, count and bytes. */
export class WaitingLine {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #budget: Budget;
  readonly #places = new Map<Waiting, Place>();
  readonly #forRoom = { connection: new Set<Waiting>(), candidate: new Set<Waiting>() };
  countLimit: number;

  constructor(clock: Clock, timers: Timers, budget: Budget, countLimit: number) {
    this.#clock = clock;
    this.#timers = timers;
    this.#budget = budget;
    this.countLimit = countLimit;
  }

  get length(): number {
    return this.#places.size;
  }

  /** `full` when the count or the bytes are at their limit; the request is then not held. */
  enter(waiting: Waiting, countLimit = this.countLimit): 'waiting' | 'full' {
    if (this.#places.size >= countLimit || !this.#budget.take(waiting.bytes)) return 'full';
    const withdrawTimer = this.#timers.after(waiting.withinMs, () => this.#depart(waiting, 'expired'));
    this.#places.set(waiting, { waiting, sinceMs: this.#clock.monotonicMs(), withdrawTimer });
    if (waiting.awaits !== 'switch') this.#forRoom[waiting.awaits].add(waiting);
    return 'waiting';
  }

  /** Whether half of the room would be left after one more request of this size. */
  isHalfEmpty(countLimit: number, bytes: number): boolean {
    return this.length < countLimit / 2 && this.#budget.used + bytes <= this.#budget.limit / 2;
  }

  /** Whether a request for this website waits for a free connection. */
  has(awaits: 'connection' | 'candidate', website: string): boolean {
    for (const waiting of this.#forRoom[awaits]) if (waiting.website === website) return true;
    return false;
  }

  /** Releases this website's requests that wait for a free connection, in order, for as long as there is room. */
  admit(awaits: 'connection' | 'candidate', website: string, hasRoom: () => boolean): void {
    for (const waiting of this.#forRoom[awaits]) {
      if (waiting.website !== website) continue;
      if (!hasRoom()) return;
      this.#depart(waiting, 'released');
    }
  }

  /** The client has gone. */
  leave(waiting: Waiting): void {
    this.#take(waiting);
  }

  /**
   * Releases every request that is queued now, in order. Requests that enter meanwhile wait again. Each is released in
   * its own tick, so that the first is on the wire before the last is released, and no I/O event runs in between. Only
   * a very long queue is released in batches, which new requests may overtake.
   */
  letGo(departure: Departure): void {
    const leaving = Array.from(this.#places.keys()).values();
    const { first, batch, everyMs } = LIMITS.release;
    const next = (left: number): void => {
      const { done, value } = leaving.next();
      if (done === true) return;
      this.#depart(value, departure);
      if (left > 1) process.nextTick(next, left - 1);
      else this.#timers.after(everyMs, () => next(batch));
    };
    next(first);
  }

  #depart(waiting: Waiting, departure: Departure): void {
    const place = this.#take(waiting);
    if (place !== undefined) waiting.depart(departure, this.#clock.monotonicMs() - place.sinceMs);
  }

  #take(waiting: Waiting): Place | undefined {
    const place = this.#places.get(waiting);
    if (place === undefined) return undefined;
    this.#places.delete(waiting);
    if (waiting.awaits !== 'switch') this.#forRoom[waiting.awaits].delete(waiting);
    this.#budget.give(waiting.bytes);
    place.withdrawTimer();
    return place;
  }
}
