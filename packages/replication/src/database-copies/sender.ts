import { messageOf, pause, Turns, within } from '@idunn/kernel';
import { must } from '../copies/attempt.ts';
import type { StorePlace, StorePosition, StoreSending } from '../copies/store-copier.ts';
import { chainTo, endOf, isFull, nameOf, newestChain } from './chain.ts';
import { type Deps, heldStoreOf } from './deps.ts';
import type { Span } from './piece.ts';
import { PieceShelf } from './piece-store.ts';
import { keepUp } from './upkeep.ts';
import { type HoldOrder, LOG_LIMIT_BYTES } from './wal-reader/protocol.ts';
import { spooled } from './wal-reader/spool.ts';

const COPIES_AT_ONCE = 16;
const RETRY_MS = { first: 25, longest: 1_000 } as const;
/**
 * How long `end` waits for a request that cannot be cancelled. If such an upload arrives later, its position is higher
 * than every position that was reported.
 */
const END_MS = 2_000;
/** The first copy under a stamp waits for the program to start. These are the poll interval and the maximum wait. */
const ARRIVAL = { everyMs: 25, withinMs: 3_000 } as const;

/**
 * Asks the WAL reader at intervals to write one database's new commits into spool files, called pieces, and uploads
 * them in order.
 */
export class Sender {
  readonly order: HoldOrder;
  readonly shelf: PieceShelf;
  sending: StoreSending;
  readonly #deps: Deps;
  readonly #store: StorePlace;
  readonly #ending = new AbortController();
  readonly #flushing = new AbortController();
  readonly #turns = new Turns();
  readonly #loops: Promise<unknown>;
  /** The cached state of the bucket, or `null` if it must be listed again. */
  #bucketState: { stored: number; highest: number; last: Span | null } | null = null;

  constructor(deps: Deps, store: StorePlace, stamp: number, source: StorePosition | null) {
    this.#deps = deps;
    this.#store = store;
    this.order = { ...heldStoreOf(deps, store), stamp, source };
    this.shelf = new PieceShelf(deps.bucket, store, stamp);
    this.sending = { stamp, position: null, untilMs: null, percent: null, problem: null };
    this.#loops = Promise.all([this.#run(), keepUp(deps, store, this, this.#ending.signal)]);
  }

  /** Uploads everything that is committed, confirms that the bucket lists it, and returns the position. */
  async flush(withinMs: number): Promise<number> {
    const { timers } = this.#deps;
    this.#flushing.abort();
    const retrying = new AbortController();
    const retryUntilFlushed = async (): Promise<number | 'late'> => {
      for (let tries = 1; !retrying.signal.aborted && !this.#ending.signal.aborted; tries += 1) {
        const position = await this.#round('flush');
        if (position !== null) return position;
        await pause(timers, Math.min(tries * RETRY_MS.first, RETRY_MS.longest), retrying.signal);
      }
      return 'late';
    };
    const position = await within(timers, withinMs, retryUntilFlushed()).finally(() => retrying.abort());
    if (position !== 'late') return position;
    throw new Error(this.sending.problem ?? `the bucket did not have all of it within ${Math.round(withinMs)} ms`);
  }

  /** Drops the cached bucket state. Called when the bucket has lost something that it had. */
  doubt(): Promise<void> {
    return this.#turns.take('', async () => {
      this.#bucketState = null;
    });
  }

  async end(): Promise<void> {
    this.#ending.abort();
    await within(this.#deps.timers, END_MS, Promise.all([this.#loops, this.doubt()]));
  }

  async #run(): Promise<void> {
    const { clock, timers, copyEveryMs, isBusy } = this.#deps;
    const { signal } = this.#ending;
    while (!signal.aborted) {
      const dueMs = clock.monotonicMs() + copyEveryMs;
      await this.#round((await isBusy(this.#store.service).catch(() => true)) ? 'copy' : 'copy-and-tidy');
      await pause(timers, dueMs - clock.monotonicMs(), signal);
    }
  }

  /**
   * Cuts and uploads once. Returns the stored position if it contains everything committed before the call. Returns
   * `null` if it does not, or if the round failed.
   */
  #round(kind: 'flush' | 'copy' | 'copy-and-tidy'): Promise<number | null> {
    return this.#turns.take('', async () => {
      try {
        this.#ending.signal.throwIfAborted();
        const position = await this.#copy(kind === 'copy-and-tidy');
        const last = this.#bucketState?.last ?? null;
        if (kind !== 'flush' || position === null || last === null) return position;
        if ((await this.shelf.list(last)).length > 0) return position;
        throw new Error(`the bucket does not list position ${position}`);
      } catch (error) {
        this.#bucketState = null;
        this.#updateStatus({ problem: messageOf(error) });
        return null;
      }
    });
  }

  async #copy(mayTidy: boolean): Promise<number | null> {
    const { walReader, logLimitBytes = LOG_LIMIT_BYTES } = this.#deps;
    const { signal } = this.#ending;
    this.#bucketState ??= await this.#readBucketState();
    const bucketState = this.#bucketState;
    const { stored, highest } = bucketState;
    await this.#store.requireState?.();
    signal.throwIfAborted();
    const cut = await walReader.ask('cut', { ...this.order, stored, highest, mayTidy, logLimitBytes });
    // Writing a full copy to disk counts as the first 50 % of the progress, and uploading it as the rest.
    if (cut.kind === 'at-work')
      this.#updateStatus({ percent: cut.percent === null ? null : Math.floor(cut.percent / 2) });
    if (cut.kind === 'at-work') return null;

    if (cut.waiting.some(isFull)) await this.#store.requireState?.();
    for (const span of cut.waiting) {
      const progress = (share: number): void =>
        this.#updateStatus({ percent: Math.min(99, Math.floor(50 + 50 * share)) });
      const file = spooled(this.order.directory, span);
      await this.shelf.store(nameOf(span), file, signal, isFull(span) ? progress : undefined);
      Object.assign(bucketState, { stored: span.to, highest: span.to, last: span });
      if (isFull(span)) this.#deps.renewed(this.#store.service);
    }

    const isCaughtUp = bucketState.stored === cut.position;
    const untilMs = isCaughtUp ? cut.untilMs : this.sending.untilMs;
    this.#updateStatus({ position: bucketState.stored || null, untilMs, percent: null, problem: null });
    return isCaughtUp && cut.isEarlier !== true ? cut.position : null;
  }

  async #readBucketState(): Promise<{ stored: number; highest: number; last: null }> {
    const { base } = await this.#deps.walReader.ask('hold', this.order);
    if (base !== null && this.sending.position === null) await this.#awaitArrival();
    const pieces = await this.shelf.list();
    const listed = endOf(newestChain(pieces));
    if (listed < (this.sending.position ?? 0)) this.#updateStatus({ position: listed || null, untilMs: null });
    const stored = listed === 0 && base !== null ? await this.#seed(base) : listed;
    return { stored, highest: pieces.reduce((highest, { to }) => Math.max(highest, to), stored), last: null };
  }

  /**
   * Seeds this stamp's path with the source, by copying inside the bucket. Returns the position reached, or 0 if the
   * source is gone.
   */
  async #seed(base: StorePosition): Promise<number> {
    const { bucket } = this.#deps;
    const source = new PieceShelf(bucket, this.#store, base.stamp);
    const [full, ...changes] = chainTo(await source.list(), 0, base.position) ?? [];
    if (full === undefined) return 0;
    // Copy the full piece last. Until then nothing is restorable under this stamp, so a restore never gets less than
    // the source (R5).
    const batches = Object.values(Object.groupBy(changes, (_, at) => Math.floor(at / COPIES_AT_ONCE)));
    for (const batch of [...batches, [full]]) {
      this.#ending.signal.throwIfAborted();
      const copies = (batch ?? []).map((piece) => bucket.copy(piece, this.shelf.prefix + nameOf(piece, piece.timeMs)));
      for (const copied of await Promise.all(copies)) must(copied);
    }
    return base.position;
  }

  /**
   * Waits until the service has started on this machine. Seeding takes longer with more data, and would slow the start
   * that clients are waiting for.
   */
  async #awaitArrival(): Promise<void> {
    const { clock, timers, isArriving } = this.#deps;
    const signal = AbortSignal.any([this.#ending.signal, this.#flushing.signal]);
    const untilMs = clock.monotonicMs() + ARRIVAL.withinMs;
    while (isArriving?.(this.#store.service) === true && !signal.aborted && clock.monotonicMs() < untilMs) {
      await pause(timers, ARRIVAL.everyMs, signal);
    }
  }

  #updateStatus(change: Partial<StoreSending>): void {
    const before = this.sending;
    const now = { ...before, ...change };
    this.sending = now;
    const mustNotify = (before.position === null) !== (now.position === null) || before.problem !== now.problem;
    if (mustNotify && !this.#ending.signal.aborted) this.#deps.changed(this.#store.service);
  }
}
