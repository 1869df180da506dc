import type { Timers } from '@idunn/kernel';
import type { IncidentNotice } from './message.ts';

/** A failed delivery, with the service's word on a retry: not before so many milliseconds, or never. */
export class DeliveryError extends Error {
  readonly retry: number | 'never';

  constructor(message: string, retry: number | 'never') {
    super(message);
    this.retry = retry;
  }
}

/** One destination for notifications. `deliver` throws on failure, and stops its work when `over` aborts. */
export interface NotifyChannel<N = IncidentNotice, Answer = unknown> {
  readonly id: string;
  /** The least time between two messages. */
  readonly gapMs?: number;
  deliver(notice: N, over: AbortSignal): Promise<Answer>;
}

/** The queue limit for one channel. Beyond it, the oldest notices are dropped. */
export const QUEUE_LIMIT = 256;
/** Wait before a delivery that failed is tried again. */
export const RETRY_MS = { first: 1_000, most: 300_000, asked: 3_600_000 } as const;

/** `ownMs`, or longer if the service asked for that. */
export const waitAfter = (fault: unknown, ownMs: number): number =>
  Math.max(
    ownMs,
    fault instanceof DeliveryError && fault.retry !== 'never' ? Math.min(fault.retry, RETRY_MS.asked) : 0,
  );

/**
 * Delivers notices in order over one channel, and retries each until it succeeds or is rejected for good. A channel
 * that is down blocks only its own queue.
 */
export class Notifier<N = IncidentNotice> {
  readonly #way: NotifyChannel<N>;
  readonly #timers: Timers;
  readonly #done: (notice: N, arrived: boolean) => void;
  readonly #log: (text: string) => void;
  readonly #queue: N[] = [];
  #busy = false;
  #retryMs: number = RETRY_MS.first;
  #cancelRetry: (() => void) | null = null;
  readonly #over = new AbortController();

  constructor(
    way: NotifyChannel<N>,
    timers: Timers,
    done: (notice: N, arrived: boolean) => void,
    log: (text: string) => void,
  ) {
    this.#way = way;
    this.#timers = timers;
    this.#done = done;
    this.#log = log;
  }

  /** Queues a notice. If the queue is full, drops the oldest notice and returns it. */
  tell(notice: N): N | null {
    this.#queue.push(notice);
    const gone = this.#queue.length > QUEUE_LIMIT ? this.#queue.shift() : undefined;
    if (this.#cancelRetry === null) void this.#next();
    return gone ?? null;
  }

  get waiting(): readonly N[] {
    return this.#queue;
  }

  stop(): void {
    this.#over.abort();
    this.#cancelRetry?.();
  }

  async #next(): Promise<void> {
    const notice = this.#queue[0];
    if (notice === undefined || this.#busy || this.#over.signal.aborted) return;
    this.#busy = true;
    const fault = await this.#way.deliver(notice, this.#over.signal).then(
      () => null,
      (error: unknown) => (error instanceof Error ? error : new Error(String(error))),
    );
    this.#busy = false;
    if (this.#over.signal.aborted) return;
    if (fault !== null && !(fault instanceof DeliveryError && fault.retry === 'never')) return this.#again(fault);
    if (fault !== null) this.#log(`notifier ${this.#way.id}: ${fault.message}; the notice is dropped`);
    this.#retryMs = RETRY_MS.first;
    const at = this.#queue.indexOf(notice);
    if (at !== -1) this.#queue.splice(at, 1);
    this.#done(notice, fault === null);
    if (this.#way.gapMs) this.#resumeIn(this.#way.gapMs);
    else await this.#next();
  }

  #again(fault: Error): void {
    this.#log(`notifier ${this.#way.id}: ${fault.message}; ${this.#queue.length} notices wait`);
    this.#resumeIn(waitAfter(fault, this.#retryMs));
    this.#retryMs = Math.min(this.#retryMs * 2, RETRY_MS.most);
  }

  #resumeIn(delayMs: number): void {
    this.#cancelRetry = this.#timers.after(delayMs, () => {
      this.#cancelRetry = null;
      void this.#next();
    });
  }
}
