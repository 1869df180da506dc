import type { SwitchCounts } from '@idunn/authority';
import type { RefusalCode } from './own-answer.ts';

export type SwitchReport = SwitchCounts;

const noCounts = () => ({ held: 0, failed: 0, longestHoldMs: 0, cut: 0, full: 0, abandoned: 0 });

/** The upper bounds of the buckets of `AnswerCounts`. The daemon's history of each service stores these buckets. */
const LATENCY_BOUNDS_MS = [1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 10_000];

/** A histogram of the members' responses, by the time from the request head to the response head. */
export interface AnswerCounts {
  readonly boundsMs: readonly number[];
  /** One count for each bound, and a last count for slower responses. The counts are not cumulative. */
  readonly buckets: readonly number[];
  readonly sumMs: number;
  /** How many responses had a status of 500 or more. */
  readonly serverErrors: number;
}

export interface RouteMetrics {
  readonly route: string;
  readonly target: string;
  readonly generation: number;
  readonly requests: number;
  readonly failed: number;
  /** Exchanges and streams that an internal fault of the router ended. Older routers do not count them. */
  readonly faulted?: number;
  /** Absent until the first answer, and from routers of an earlier build. */
  readonly answers?: AnswerCounts;
  readonly held: number;
  readonly heldNow: number;
  /**
   * How many visitors' requests and streams went to a member. Older routers, which cannot put a service to sleep, omit
   * it.
   */
  readonly sent?: number;
  /** Set while the router sends the members nothing, because they sleep. */
  readonly sleeps?: true;
  readonly keptBytes: number;
  readonly members: readonly { readonly incarnation: string; readonly open: number }[];
  readonly leaving: readonly { readonly incarnation: string; readonly open: number }[];
}

/** What a route has counted since the router's start, and in its last switch. */
export class RouteCounts {
  readonly totals = { requests: 0, failed: 0, held: 0 };
  #switch = noCounts();
  /** `null` until the first hold. */
  switchBeganMs: number | null = null;
  #switchIsOver = true;
  #answers: { boundsMs: number[]; buckets: number[]; sumMs: number; serverErrors: number } | undefined;

  get answers(): AnswerCounts | undefined {
    return this.#answers;
  }

  answered(status: number, tookMs: number): void {
    const answers = (this.#answers ??= {
      boundsMs: LATENCY_BOUNDS_MS,
      buckets: [...LATENCY_BOUNDS_MS.map(() => 0), 0],
      sumMs: 0,
      serverErrors: 0,
    });
    let bucket = 0;
    while (tookMs > (LATENCY_BOUNDS_MS[bucket] ?? Infinity)) bucket++;
    answers.buckets[bucket] = (answers.buckets[bucket] ?? 0) + 1;
    answers.sumMs += tookMs;
    if (status >= 500) answers.serverErrors++;
  }

  accepted(): void {
    this.totals.requests++;
  }

  failed(code?: RefusalCode): void {
    this.totals.failed++;
    this.#switch.failed++;
    if (code === 'request-cut-at-drain' || code === 'backend-answer-lost') this.#switch.cut++;
  }

  /** A response began but did not finish. The totals have already counted it as answered. */
  brokeOff(): void {
    this.#switch.failed++;
    this.#switch.cut++;
  }

  /**
   * Counts a client that left while its request was held. Only the switch counts this as a failure, because the totals
   * count only what the router refused.
   */
  abandoned(): void {
    this.#switch.failed++;
    this.#switch.abandoned++;
  }

  foundNoRoom(): void {
    this.#switch.full++;
  }

  held(): void {
    this.totals.held++;
    this.#switch.held++;
  }

  waited(waitedMs: number): void {
    this.#switch.longestHoldMs = Math.max(this.#switch.longestHoldMs, waitedMs);
  }

  /** A failed switch, the holds after it and the rollback count as one switch, as clients see it. */
  beginSwitch(nowMs: number): void {
    if (!this.#switchIsOver) return;
    this.#switch = noCounts();
    this.switchBeganMs = nowMs;
    this.#switchIsOver = false;
  }

  endSwitch(): void {
    this.#switchIsOver = true;
  }

  /** The counts since the first hold of this switch. Calling this marks the switch as over. */
  report(): SwitchReport {
    this.endSwitch();
    const { cut, full, abandoned, ...counts } = this.#switch;
    return { ...counts, ...(cut > 0 && { cut }), ...(full > 0 && { full }), ...(abandoned > 0 && { abandoned }) };
  }
}
