import { Loop, messageOf } from '@idunn/kernel';
import type { StorePlace, StoreSending } from '../copies/store-copier.ts';
import { BucketFault } from '../file-copies/lists.ts';
import { hastenedRestMs, intervalMs, retryMs } from './pace.ts';
import type { BlockUploader, BlockUploadPorts, RoundCost } from './uploader.ts';

/** After a move, the first list and the first round would slow the start down. They wait for it at most this long. */
const FIRST_LIST_BY_MS = 3_000;
const FIRST_ROUND_BY_MS = 60_000;
/** How soon the sender asks again, while a start or a pinned claim holds the rounds back. */
const WAITING_LOOK_MS = 250;
/** `hasten` is called again and again while a move is planned. After this long without a call, none is. */
const HASTENED_FOR_MS = 30_000;
/** The last round of a move may have to compare all data, which the stop of a database can touch. */
const COMPARED_BYTES_PER_MS = 400_000;
const [LEAST_SCAN_MS, LONGEST_ASSUMED_SCAN_MS] = [1_000, 5_000];

export interface BlockSenderPorts extends BlockUploadPorts {
  readonly roundEveryMs?: number | undefined;
  /** Reports that the result of `sending` has changed. */
  readonly tell: () => void;
}

/** Decides when a round runs. */
export class BlockSender {
  store: StorePlace;
  readonly uploader: BlockUploader;
  readonly #ports: BlockSenderPorts;
  readonly #loop: Loop;
  readonly #startedMs: number;
  /** The last two rounds. */
  #costs: readonly RoundCost[] = [];
  /** The length of the last freeze. A round without a change has none. */
  #frozenMs = 0;
  /** When the next round begins at the latest. `null` while one runs. */
  #dueMs: number | null = null;
  #restedFromMs = 0;
  #hastened: { readonly fromMs: number; readonly untilMs: number } | null = null;
  #problem: string | null = null;
  #failures = 0;
  /** The callbacks of waiting `flush` calls. They run once the next round has begun and ended. */
  readonly #flushes: (() => void)[] = [];

  constructor(ports: BlockSenderPorts, store: StorePlace, uploader: BlockUploader) {
    this.store = store;
    this.uploader = uploader;
    this.#ports = ports;
    this.#startedMs = ports.clock.monotonicMs();
    this.#loop = new Loop(ports, (signal) => this.#step(signal));
    this.#loop.within(0);
  }

  hasten(): void {
    const nowMs = this.#ports.clock.monotonicMs();
    const fromMs = this.#hastened !== null && nowMs < this.#hastened.untilMs ? this.#hastened.fromMs : nowMs;
    this.#hastened = { fromMs, untilMs: nowMs + HASTENED_FOR_MS };
    if (this.#problem !== null || this.#dueMs === null) return;
    const restMs = hastenedRestMs(this.#costs.at(-1)?.tookMs ?? 0, nowMs - fromMs);
    this.#loop.within(Math.max(0, this.#restedFromMs + restMs - nowMs));
  }

  /** Returns the position after a round that begins from now on. */
  async flush(): Promise<number> {
    this.#loop.within(0);
    await new Promise<void>((ended) => this.#flushes.push(ended));
    const { position } = this.uploader;
    if (this.#problem !== null || position === null) throw new Error(this.#problem ?? 'no list is stored');
    return position;
  }

  sending(): StoreSending {
    const { remote, position, untilMs, percent } = this.uploader;
    const last = this.#costs.at(-1);
    const assumedMs = Math.min(LONGEST_ASSUMED_SCAN_MS, (last?.bytes ?? Infinity) / COMPARED_BYTES_PER_MS);
    const isPlanned = this.#problem === null && untilMs !== null;
    return {
      stamp: remote.stamp,
      position,
      untilMs,
      // A running round is never overdue, because each of its steps has a deadline.
      ...(isPlanned && { dueMs: this.#dueMs ?? this.#ports.clock.wallMs() }),
      scanMs: Math.round(Math.max(LEAST_SCAN_MS, assumedMs, last?.tookMs ?? 0)),
      round: { everyMs: this.#everyMs(), frozenMs: Math.round(this.#frozenMs) },
      percent: position === null ? percent : null,
      problem: this.#problem,
    };
  }

  /** A running round may go on until `signal` aborts. Stopping it would make the next one compare every file. */
  async end(signal?: AbortSignal): Promise<void> {
    await this.#loop.end(signal);
    this.#problem = 'the copying has ended';
    for (const ended of this.#flushes.splice(0)) ended();
  }

  #everyMs(): number {
    return intervalMs(this.#costs, this.#ports.roundEveryMs);
  }

  async #step(signal: AbortSignal): Promise<number> {
    const { clock, tell } = this.#ports;
    const [{ store, uploader }, beganMs, flushes] = [this, clock.monotonicMs(), this.#flushes.splice(0)];
    const arrivingMs = flushes.length === 0 && store.isArriving?.() === true ? beganMs - this.#startedMs : Infinity;
    if (arrivingMs < FIRST_LIST_BY_MS) return WAITING_LOOK_MS;
    // A failover would use the pinned copy, and a round would take the snapshot from the deployment's undo (R10).
    const skipsRound = arrivingMs < FIRST_ROUND_BY_MS || (flushes.length === 0 && store.isPinned?.() === true);
    const [position, problem] = [uploader.position, this.#problem];
    const hasNews = (): boolean => uploader.position !== position || this.#problem !== problem;
    let restMs = WAITING_LOOK_MS;
    this.#dueMs = null;
    try {
      await uploader.resume(store, signal);
      if (hasNews()) tell();
      if (!skipsRound) {
        this.#costs = [...this.#costs.slice(-1), await uploader.round(store, flushes.length > 0, signal)];
        this.#frozenMs = this.#costs.at(-1)?.frozenMs || this.#frozenMs;
        this.#restedFromMs = clock.monotonicMs();
        restMs = Math.max(0, beganMs + this.#everyMs() - this.#restedFromMs);
      }
      [this.#problem, this.#failures] = [null, 0];
    } catch (error) {
      this.#problem = messageOf(error);
      // While the bucket is away, an attempt only waits for it.
      restMs = retryMs(++this.#failures, error instanceof BucketFault ? 0 : clock.monotonicMs() - beganMs);
    }
    this.#dueMs = clock.wallMs() + restMs;
    for (const ended of flushes) ended();
    if (!signal.aborted && (!skipsRound || hasNews())) tell();
    return restMs;
  }
}
