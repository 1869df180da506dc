import type { RequestHead } from '../http/request-head.ts';
import { LIMITS } from '../limits.ts';
import type { FaultBarrier } from './fault-barrier.ts';
import type { Placement } from './placement.ts';
import type { WebsiteCounts } from './route-counts.ts';
import type { ServingRoute } from './serving-route.ts';
import type { Waiting } from './waiting-line.ts';

export interface WaitOptions {
  readonly awaits: Waiting['awaits'];
  readonly bytes: number;
  /** A shorter limit for this wait. What remains of `holdMs` still applies. */
  readonly withinMs?: number;
  readonly go: () => void;
  readonly expired: () => void;
}

/**
 * Tracks the waits of one request or stream in its route's queue. All its waits together last at most `holdMs`. It
 * keeps a hold's time and count limits after the switch, because it may still have to wait for a connection.
 */
export class Waiter {
  readonly #route: ServingRoute;
  readonly #barrier: FaultBarrier;
  readonly #placement: Placement | null;
  readonly #counts: WebsiteCounts | null;
  #waiting: Waiting | null = null;
  #waitedMs = 0;
  #limitMs = 0;
  #countLimit = 0;
  #heldSinceMs: number | null = null;

  constructor(route: ServingRoute, barrier: FaultBarrier, placement: Placement | null, counts: WebsiteCounts | null) {
    this.#counts = counts;
    this.#route = route;
    this.#barrier = barrier;
    this.#placement = placement;
  }

  /** `null` while the request is not queued. */
  get awaits(): Waiting['awaits'] | null {
    return this.#waiting?.awaits ?? null;
  }

  get waitedMs(): number {
    return this.#waitedMs;
  }

  get leftMs(): number {
    return Math.max(0, Math.max(this.#limitMs, this.#route.holdMs) - this.#waitedMs);
  }

  /** Released requests can overflow the new member's backlog. They may reconnect while the hold's time lasts. */
  mayConnectAgain(errorCode: string | undefined): boolean {
    if (errorCode !== 'ETIMEDOUT' || this.#heldSinceMs === null) return false;
    return this.#route.clock.monotonicMs() - this.#heldSinceMs < this.#limitMs;
  }

  enter({ awaits, bytes, withinMs = this.leftMs, go, expired }: WaitOptions): 'waiting' | 'full' {
    this.#limitMs = Math.max(this.#limitMs, this.#route.holdMs);
    this.#countLimit = Math.max(this.#countLimit, this.#route.holdRequests);
    const waiting: Waiting = {
      awaits,
      website: this.#route.website,
      bytes,
      withinMs: Math.min(withinMs, this.leftMs),
      depart: this.#barrier((departure, waitedMs) => {
        this.#waiting = null;
        this.#waitedMs += waitedMs;
        if (awaits === 'switch') this.#counts?.waited(this.#waitedMs);
        const hasMoreTime = this.#route.holdsLong && this.#route.holdMs > this.#limitMs;
        if (departure === 'expired' && !hasMoreTime) expired();
        else go();
      }),
    };
    if (this.#route.line.enter(waiting, this.#countLimit) === 'full') {
      this.#counts?.foundNoRoom();
      return 'full';
    }
    this.#waiting = waiting;
    if (awaits === 'switch' && this.#heldSinceMs === null) {
      this.#counts?.held();
      this.#heldSinceMs = this.#route.clock.monotonicMs();
    }
    return 'waiting';
  }

  /** Waits for the switch in progress or for a member. Otherwise, waits for a free connection. */
  queue(bytes: number, go: () => void, refuse: (code: QueueRefusal) => void): void {
    const { holding, vacant, sleep, line } = this.#route;
    if (sleep === 'failed') return refuse('wake-failed');
    const isPlaced = !holding && (this.#placement?.candidate ?? null) !== null;
    const awaits = isPlaced ? 'candidate' : holding || vacant ? 'switch' : 'connection';
    const { expired, full } = REFUSALS[holding ? 'switch' : awaits === 'switch' ? 'member' : 'connection'];
    if (this.enter({ awaits, bytes, go, expired: () => refuse(expired) }) === 'full') refuse(full);
    else if (sleep && line.length === 1) this.#route.wanted?.();
  }

  /**
   * Queues a request while the route quiesces. It uses at most half of the waiting time and of the queue, and leaves
   * the rest for the hold that follows. Returns false if the request cannot wait. That is not a failure, because the
   * old member still serves.
   */
  defer(bytes: number, go: () => void): boolean {
    const { holdMs, holdRequests, line } = this.#route;
    const withinMs = holdMs / 2 - this.#waitedMs;
    if (withinMs <= 0 || !line.isHalfEmpty(holdRequests, bytes)) return false;
    return this.enter({ awaits: 'switch', bytes, withinMs, go, expired: go }) === 'waiting';
  }

  /** The client has gone. */
  abandon(): void {
    if (this.awaits === 'switch') this.#counts?.abandoned();
    this.leave();
  }

  leave(): void {
    if (this.#waiting !== null) this.#route.line.leave(this.#waiting);
    this.#waiting = null;
  }
}

const REFUSALS = {
  switch: { expired: 'request-hold-expired', full: 'request-hold-full' },
  member: { expired: 'route-without-member', full: 'route-without-member' },
  connection: { expired: 'route-connections-exhausted', full: 'route-connections-exhausted' },
} as const;

type QueueRefusal = (typeof REFUSALS)[keyof typeof REFUSALS]['expired' | 'full'] | 'wake-failed';

export const headBytes = ({ target, lines }: RequestHead): number => target.length + lines.length;

/** How much of an unread body may be buffered. */
const unreadBytes = ({ framing }: RequestHead): number =>
  Math.min(framing === 'chunked' ? Number.POSITIVE_INFINITY : (framing ?? 0), LIMITS.bufferedBodyBytes);

export const heldBytes = (head: RequestHead): number => headBytes(head) + unreadBytes(head);
