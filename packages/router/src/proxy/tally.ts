// Counts the outcomes and response times of the candidate and the incumbent during one window of a rollout.

import type { SideTally, Tally } from '@idunn/authority';
import type { Clock, Timers } from '@idunn/kernel';
import { LIMITS } from '../limits.ts';

export type ShareSide = 'candidate' | 'incumbent';
export type CountedAs = 'good' | 'clientErrors' | 'serverErrors' | 'failed' | 'clientLeft' | 'handedBack';

/** Eight buckets for each doubling, from 0.1 ms to 272 s. The last also counts everything above. */
const BUCKETS = 172;
const FIRST_MS = 0.1;
const bucketOf = (ms: number): number => Math.min(BUCKETS - 1, Math.max(0, Math.ceil(8 * Math.log2(ms / FIRST_MS))));
const boundOf = (bucket: number): number => Number((FIRST_MS * 2 ** (bucket / 8)).toPrecision(3));

class SideCounts {
  readonly counts = { good: 0, clientErrors: 0, serverErrors: 0, failed: 0, clientLeft: 0, handedBack: 0, open: 0 };
  /** For each client, how many of its requests got a 4xx or were abandoned. */
  readonly clients = new Map<number, number>();
  mostOfOneClient = 0;
  readonly buckets = new Uint32Array(BUCKETS);
  /** How many times all open requests have been counted as failed. */
  settled = 0;

  blame(client: number): void {
    const count = (this.clients.get(client) ?? 0) + 1;
    if (this.clients.has(client)) this.clients.set(client, count);
    this.mostOfOneClient = Math.max(this.mostOfOneClient, count);
  }

  settle(): void {
    this.counts.failed += this.counts.open;
    this.counts.open = 0;
    this.settled++;
  }

  read(): SideTally {
    const begun = Object.values(this.counts).reduce((sum, count) => sum + count);
    const buckets = [...this.buckets].map((count, bucket) => [boundOf(bucket), count] as const);
    const firstByte = buckets.filter(([, count]) => count > 0);
    return { begun, ...this.counts, clients: this.clients.size, mostOfOneClient: this.mostOfOneClient, firstByte };
  }
}

/** One request in the counts of one side. */
export class Counted {
  readonly #side: SideCounts;
  readonly #client: number;
  readonly #clock: Clock;
  readonly #begunMs: number;
  readonly #settled: number;
  #ending: CountedAs | null = null;

  constructor(side: SideCounts, client: number, clock: Clock) {
    this.#side = side;
    this.#client = client;
    this.#clock = clock;
    this.#begunMs = clock.monotonicMs();
    this.#settled = side.settled;
    side.counts.open++;
  }

  /** Only the first outcome counts. `timed` records the elapsed time as a time to first byte. */
  end(ending: CountedAs, timed = false): void {
    const { counts, buckets, settled } = this.#side;
    if (this.#ending !== null || settled !== this.#settled) return;
    this.#ending = ending;
    counts.open--;
    counts[ending]++;
    if (ending === 'clientErrors' || ending === 'clientLeft') this.#side.blame(this.#client);
    if (!timed) return;
    const bucket = bucketOf(this.#clock.monotonicMs() - this.#begunMs);
    buckets[bucket] = (buckets[bucket] ?? 0) + 1;
  }

  /** Changes the outcome of a response that began well and ended badly. */
  revise(ending: CountedAs): void {
    if (this.#ending !== 'good') return;
    this.#ending = ending;
    this.#side.counts.good--;
    this.#side.counts[ending]++;
    if (ending === 'clientErrors') this.#side.blame(this.#client);
  }
}

let runs = 0;

/** The counts of one window. They are kept only in memory. */
export class WindowCounts {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #run: string;
  readonly #sides = { candidate: new SideCounts(), incumbent: new SideCounts() };
  /** `null` while new requests are counted. */
  #withdrawSettling: (() => void) | null = null;
  voidBecause: string | null = null;

  constructor(clock: Clock, timers: Timers) {
    this.#clock = clock;
    this.#timers = timers;
    this.#run = `${process.pid}-${clock.wallMs()}-${++runs}`;
  }

  begin(name: ShareSide, client: number): Counted | null {
    if (this.#withdrawSettling !== null) return null;
    const side = this.#sides[name];
    if (side.clients.size < LIMITS.countedClients && !side.clients.has(client)) side.clients.set(client, 0);
    return new Counted(side, client, this.#clock);
  }

  /**
   * Stops counting new requests, and counts the open ones as failed after `settleMs`. A repeated call never extends
   * that.
   */
  stop(settleMs: number): void {
    this.#withdrawSettling ??= this.#timers.after(settleMs, () => {
      for (const side of Object.values(this.#sides)) side.settle();
    });
  }

  resume(): void {
    this.#withdrawSettling?.();
    this.#withdrawSettling = null;
  }

  read(): Omit<Tally, 'window' | 'percent'> {
    const state = { counting: this.#withdrawSettling === null, run: this.#run, voidBecause: this.voidBecause };
    return { ...state, candidate: this.#sides.candidate.read(), incumbent: this.#sides.incumbent.read() };
  }
}
