import type { SwitchCounts } from '@idunn/authority';
import { FIRST_WEBSITE } from '@idunn/config/model/websites';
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

/** What one website has counted. `website` is omitted for the first. */
export interface WebsiteMetrics extends Pick<RouteMetrics, 'requests' | 'failed' | 'held' | 'answers'> {
  readonly website?: string;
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
  /** Set if the route has further websites: the part of each website, including the first, in the counts above. */
  readonly websites?: readonly WebsiteMetrics[];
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

/** What a website has counted since the router's start. It also counts into its route's switch. */
export class WebsiteCounts {
  readonly #route: RouteCounts;
  readonly #totals = { requests: 0, failed: 0, held: 0 };
  #answers: { boundsMs: number[]; buckets: number[]; sumMs: number; serverErrors: number } | undefined;

  constructor(route: RouteCounts) {
    this.#route = route;
  }

  read(): WebsiteMetrics {
    return { ...this.#totals, ...(this.#answers && { answers: this.#answers }) };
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
    this.#totals.requests++;
  }

  failed(code?: RefusalCode): void {
    this.#totals.failed++;
    this.#route.switch.failed++;
    if (code === 'request-cut-at-drain' || code === 'backend-answer-lost') this.#route.switch.cut++;
  }

  /** A response began but did not finish. The totals have already counted it as answered. */
  brokeOff(): void {
    this.#route.switch.failed++;
    this.#route.switch.cut++;
  }

  /**
   * Counts a client that left while its request was held. Only the switch counts this as a failure, because the totals
   * count only what the router refused.
   */
  abandoned(): void {
    this.#route.switch.failed++;
    this.#route.switch.abandoned++;
  }

  foundNoRoom(): void {
    this.#route.switch.full++;
  }

  held(): void {
    this.#totals.held++;
    this.#route.switch.held++;
  }

  waited(waitedMs: number): void {
    this.#route.switch.longestHoldMs = Math.max(this.#route.switch.longestHoldMs, waitedMs);
  }
}

/** What a route has counted since the router's start, and in its last switch. */
export class RouteCounts {
  /** A removed website stays here, so that the route's totals never fall. */
  readonly #websites = new Map<string, WebsiteCounts>();
  /** The visitors' requests and streams that went to a member. */
  sent = 0;
  switch = noCounts();
  /** `null` until the first hold. */
  switchBeganMs: number | null = null;
  #switchIsOver = true;

  of(website: string): WebsiteCounts {
    const counts = this.#websites.get(website) ?? new WebsiteCounts(this);
    this.#websites.set(website, counts);
    return counts;
  }

  /** The route's totals, and each one's part if it now has several `websites`. */
  read(websites: readonly string[]): WebsiteMetrics & Pick<RouteMetrics, 'websites'> {
    const totals = [...this.#websites.values()].map((counts) => counts.read()).reduce(sumOf);
    const partOf = (website: string): WebsiteMetrics => ({
      ...(website !== FIRST_WEBSITE && { website }),
      ...this.of(website).read(),
    });
    return { ...totals, ...(websites.length > 1 && { websites: websites.map(partOf) }) };
  }

  /** A failed switch, the holds after it and the rollback count as one switch, as clients see it. */
  beginSwitch(nowMs: number): void {
    if (!this.#switchIsOver) return;
    this.switch = noCounts();
    this.switchBeganMs = nowMs;
    this.#switchIsOver = false;
  }

  endSwitch(): void {
    this.#switchIsOver = true;
  }

  /** The counts since the first hold of this switch. Calling this marks the switch as over. */
  report(): SwitchReport {
    this.endSwitch();
    const { cut, full, abandoned, ...counts } = this.switch;
    return { ...counts, ...(cut > 0 && { cut }), ...(full > 0 && { full }), ...(abandoned > 0 && { abandoned }) };
  }
}

function sumOf(one: WebsiteMetrics, other: WebsiteMetrics): WebsiteMetrics {
  const answers = one.answers && other.answers ? bothOf(one.answers, other.answers) : (one.answers ?? other.answers);
  return {
    requests: one.requests + other.requests,
    failed: one.failed + other.failed,
    held: one.held + other.held,
    ...(answers && { answers }),
  };
}

const bothOf = (one: AnswerCounts, other: AnswerCounts): AnswerCounts => ({
  boundsMs: one.boundsMs,
  buckets: one.buckets.map((count, bucket) => count + (other.buckets[bucket] ?? 0)),
  sumMs: one.sumMs + other.sumMs,
  serverErrors: one.serverErrors + other.serverErrors,
});
