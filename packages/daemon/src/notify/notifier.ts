import type { IncidentEvent } from '@idunn/authority';
import type { Timers } from '@idunn/kernel';

/** The payload of a notification. It never contains a secret (F30). */
export interface IncidentNotice
  extends Pick<IncidentEvent, 'at' | 'target' | 'state' | 'incident' | 'code' | 'detail' | 'remedy'> {
  readonly schema: 'idunn.notice/v1';
  readonly fleet: string;
}

/** One destination for notifications. `deliver` throws on failure, and stops its work when `over` aborts. */
export interface NotifyChannel {
  readonly id: string;
  deliver(notice: IncidentNotice, over: AbortSignal): Promise<void>;
}

/** The queue limit for one channel. Beyond it, the oldest notices are dropped. */
export const QUEUE_LIMIT = 256;
/** Wait before a delivery that failed is tried again. */
export const RETRY_MS = { first: 1_000, most: 300_000 } as const;

/**
 * Delivers notices in order over one channel, and retries each until it succeeds. A channel that is down blocks only
 * its own queue.
 */
export class Notifier {
  readonly #way: NotifyChannel;
  readonly #timers: Timers;
  readonly #taken: (notice: IncidentNotice) => void;
  readonly #log: (text: string) => void;
  readonly #queue: IncidentNotice[] = [];
  #busy = false;
  #retryMs: number = RETRY_MS.first;
  #cancelRetry: (() => void) | null = null;
  readonly #over = new AbortController();

  constructor(
    way: NotifyChannel,
    timers: Timers,
    taken: (notice: IncidentNotice) => void,
    log: (text: string) => void,
  ) {
    this.#way = way;
    this.#timers = timers;
    this.#taken = taken;
    this.#log = log;
  }

  /** Queues a notice. If the queue is full, drops the oldest notice and returns it. */
  tell(notice: IncidentNotice): IncidentNotice | null {
    this.#queue.push(notice);
    const gone = this.#queue.length > QUEUE_LIMIT ? this.#queue.shift() : undefined;
    if (this.#cancelRetry === null) void this.#next();
    return gone ?? null;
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
      (error: unknown) => (error instanceof Error ? error.message : String(error)),
    );
    this.#busy = false;
    if (this.#over.signal.aborted) return;
    if (fault !== null) return this.#again(fault);
    this.#retryMs = RETRY_MS.first;
    const at = this.#queue.indexOf(notice);
    if (at !== -1) this.#queue.splice(at, 1);
    this.#taken(notice);
    await this.#next();
  }

  #again(fault: string): void {
    this.#log(`notifier ${this.#way.id}: ${fault}; ${this.#queue.length} notices wait`);
    this.#cancelRetry = this.#timers.after(this.#retryMs, () => {
      this.#cancelRetry = null;
      void this.#next();
    });
    this.#retryMs = Math.min(this.#retryMs * 2, RETRY_MS.most);
  }
}
