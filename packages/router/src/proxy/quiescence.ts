import type { Clock } from '@idunn/kernel';
import { LIMITS } from '../limits.ts';
import { PageTimes, pageOf, type RequestLine } from './page-times.ts';

/** A request that was sent to a member and is still open. */
export interface SentRequest {
  readonly head: RequestLine;
  readonly sentAtMs: number;
  /** The next member could answer it instead. */
  readonly isRepeatable: boolean;
}

/**
 * Brings a route to a moment without open requests, so that its member can stop. Holding every new request would
 * achieve that, but all clients would wait for the slowest request. So while a slow request is open, a new request
 * waits only if it would probably outlast the slow one. Once no slow request is open, all new requests wait. The
 * estimate of a request's duration gets more cautious in each round, which lasts `drainMs`. The first round uses the
 * page's best case, and the second its worst case. From the third round on, requests for unknown pages wait too.
 */
export class Quiescence {
  readonly #clock: Clock;
  readonly #drainMs: number;
  readonly #begunMs: number;
  readonly #times = new PageTimes();
  /** Pages with a request that outlasted the drain time, such as long polls. */
  readonly #endless = new Set<string>();
  #oldestMs = 0;

  constructor(clock: Clock, drainMs: number) {
    this.#clock = clock;
    this.#drainMs = drainMs;
    this.#begunMs = clock.monotonicMs();
  }

  /** Learns from the open requests, and returns how many of them the member should still finish. */
  review(open: readonly SentRequest[]): number {
    const nowMs = this.#clock.monotonicMs();
    for (const { head, sentAtMs, isRepeatable } of open) {
      const ageMs = nowMs - sentAtMs;
      if (ageMs >= this.#drainMs && this.#endless.size < LIMITS.timedPages) this.#endless.add(pageOf(head));
      // Time only requests sent since quiescing began. An earlier one may be a page's only slow request among many
      // quick ones that were not timed.
      if (sentAtMs > this.#begunMs) this.#times.stillOpen(head, ageMs, isRepeatable);
    }
    const awaited = open.filter((request) => this.#awaits(request, nowMs - request.sentAtMs));
    this.#oldestMs = awaited.reduce((oldestMs, { sentAtMs }) => Math.max(oldestMs, nowMs - sentAtMs), 0);
    return awaited.length;
  }

  #awaits({ head, sentAtMs, isRepeatable }: SentRequest, ageMs: number): boolean {
    if (ageMs >= this.#drainMs) return false;
    if (!isRepeatable || ageMs < LIMITS.slowRequestMs) return true;
    if (this.#endless.has(pageOf(head))) return false;
    // After the first round, wait for a repeatable request only if its page is always slow. Resending it to the next
    // member costs less than holding all requests for a page that is often quick.
    return this.#roundAt(sentAtMs) <= 1 || this.#times.hasOnlySlowAnswers(head);
  }

  #roundAt(atMs: number): number {
    return 1 + Math.floor((atMs - this.#begunMs) / this.#drainMs);
  }

  /** Records how long a request took. `request` is `null` for a stream, which is not timed. */
  finished(request: SentRequest | null): void {
    if (request === null || request.sentAtMs <= this.#begunMs) return;
    this.#times.finished(request.head, this.#clock.monotonicMs() - request.sentAtMs);
  }

  get awaitsSlowRequest(): boolean {
    return this.#oldestMs >= LIMITS.slowRequestMs;
  }

  /** Whether a new request should wait for the next member. */
  defers(head: RequestLine): boolean {
    if (!this.awaitsSlowRequest) return true;
    // Compare with the oldest open request, so that a page that takes 2 s does not wait behind a download that takes 30
    // s.
    return this.#expectedMs(head) >= Math.max(LIMITS.slowRequestMs, this.#oldestMs / 2);
  }

  #expectedMs(head: RequestLine): number {
    const round = this.#roundAt(this.#clock.monotonicMs());
    if (round === 1) return this.#times.bestCaseMs(head) ?? 0;
    return this.#times.worstCaseMs(head) ?? (round === 2 ? 0 : Number.POSITIVE_INFINITY);
  }
}
