import { join } from 'node:path';
import { type Clock, pause, type Timers, Turns, within } from '@idunn/kernel';
import { removeNote } from '../../copies/notes.ts';
import type { StorePosition } from '../../copies/store-copier.ts';
import { writePiece } from '../piece.ts';
import { Cutter } from './cutter.ts';
import { allPages } from './log.ts';
import { settleLog, tidyLog } from './new-log.ts';
import { type CutAnswer, type CutOrder, type HeldStore, type HoldOrder, LOG_LIMIT_BYTES } from './protocol.ts';
import { type Cursor, changesIn, dropPieces, pruneSpool, readCursor, waitingIn } from './spool.ts';

/** A request that takes longer is answered with `at-work`. */
const ANSWER_MS = 1_000;
/**
 * The daemon normally orders each capture, which copies the new changes from SQLite's write-ahead log to local spool
 * files. If no order comes for this long, as when the bucket is unreachable, the reader captures them anyway, to keep
 * the log short.
 */
const ORDER_TIMEOUT_MS = 5_000;
/** The minimum time between two log restarts that block the program's writers. */
const HOLD_EVERY_MS = 1_000;
/** A database without writes for this long is fully checkpointed. */
const QUIET_MS = 5_000;
/** An answer lists at most this many spool files that wait for upload. */
const WAITING_LIMIT = 1_000;
/** Spooled changes may use this much space, or the size of the database if that is larger. */
const SPOOL_LIMIT_BYTES = 256 * 1_048_576;

/** Carries out the orders for one database, one after the other. */
export class WalReader {
  readonly #place: HeldStore;
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #spoolLimitBytes: number;
  readonly #turns = new Turns();
  readonly #ending = new AbortController();
  #cutter: Cutter | null = null;
  #cutting: { readonly order: CutOrder; readonly answer: Promise<CutAnswer> } | null = null;
  #lastOrder: { readonly atMs: number; readonly logLimitBytes: number } | null = null;
  #heldMs = Number.NEGATIVE_INFINITY;

  constructor(place: HeldStore, clock: Clock, timers: Timers, spoolLimitBytes: number = SPOOL_LIMIT_BYTES) {
    this.#spoolLimitBytes = spoolLimitBytes;
    this.#place = place;
    this.#clock = clock;
    this.#timers = timers;
    void this.#cutWithoutOrders();
  }

  isAt({ root, path }: HeldStore): boolean {
    return root === this.#place.root && path === this.#place.path;
  }

  async hold(order: HoldOrder): Promise<{ readonly base: StorePosition | null }> {
    const cursor = this.#cutter?.cursor;
    // Reply without queueing, because a full copy may block the queue for minutes.
    if (cursor?.stamp === order.stamp && this.#cutter?.database !== null) return { base: cursor.base };
    return this.#inTurn(async () => {
      const cutter = await this.#cutterFor(order);
      // If the database cannot be opened, the first capture reports why.
      await cutter.open().catch(() => {});
      return { base: cutter.cursor.base };
    });
  }

  async cut(order: CutOrder): Promise<CutAnswer> {
    this.#lastOrder = { atMs: this.#clock.monotonicMs(), logLimitBytes: order.logLimitBytes };
    const earlier = this.#cutting?.order;
    const done = (): void => {
      this.#cutting = null;
      // Tidy the log after the reply has been sent.
      if (order.mayTidy) this.#timers.after(1, () => void this.#inTurn(() => this.#tidy()).catch(() => {}));
    };
    this.#cutting ??= { order, answer: this.#inTurn(() => this.#cut(order)).finally(done) };
    const answer = await within(this.#timers, ANSWER_MS, this.#cutting.answer);
    if (answer === 'late') return { kind: 'at-work', percent: this.#cutter?.percent ?? null };
    if (earlier === undefined || answer.kind !== 'cut') return answer;
    // Reuse the earlier capture's result. If every capture is slow and each order waited for its own, nothing would be
    // uploaded.
    const isSameOrder =
      earlier.stamp === order.stamp && earlier.stored === order.stored && earlier.highest === order.highest;
    return isSameOrder && answer.waiting.length > 0 ? { ...answer, isEarlier: true } : this.cut(order);
  }

  async #cut(order: CutOrder): Promise<CutAnswer> {
    const { directory } = this.#place;
    const { stored, highest } = order;
    const cutter = await this.#cutterFor(order);
    const before = cutter.cursor.position;
    await pruneSpool(directory, stored, before);
    // The spooled pieces must continue the bucket's without a gap. Otherwise `log: null` forces a full copy.
    const continuesBucket = before >= highest && (await waitingIn(directory, stored, before)) !== null;
    if (!continuesBucket && cutter.cursor.log !== null) await cutter.move({ log: null });
    if (cutter.cursor.log === null) await pruneSpool(directory, 0, 0);
    await cutter.cut(Math.max(before, highest) + 1);
    const { position } = cutter.cursor;
    const waiting = (await waitingIn(directory, stored, position)) ?? [];
    return { kind: 'cut', position, untilMs: cutter.untilMs, waiting: waiting.slice(0, WAITING_LIMIT) };
  }

  adopt(at: StorePosition): Promise<void> {
    return this.#inTurn(async () => {
      await this.#cutter?.close();
      await pruneSpool(this.#place.directory, 0, 0);
      const cursor = { ...at, base: null, inode: null, log: null };
      this.#cutter = new Cutter(this.#place, cursor, this.#clock, this.#ending.signal);
      await this.#cutter.adopt();
    });
  }

  /** Cuts continue during the snapshot, whose own read transaction preserves the pages. */
  async snapshot(order: HoldOrder, file: string): Promise<{ readonly position: number } | null> {
    const begun = await this.#inTurn(async () => {
      const cutter = await this.#cutterFor(order);
      const database = await cutter.open();
      if (database === null) return null;
      const end = database.read();
      await cutter.cut(null).catch((error: unknown) => {
        end();
        throw error;
      });
      return { database, end, index: cutter.index, to: cutter.cursor.position, untilMs: cutter.untilMs };
    });
    if (begun === null || begun.index === null) return null;
    const { database, end, index, to, untilMs } = begun;
    const head = { from: 0, to, untilMs, pageBytes: index.pageBytes, pages: index.pages };
    await writePiece(file, head, allPages(database.files, index)).finally(end);
    return { position: to };
  }

  renew(order: HoldOrder): Promise<void> {
    return this.#inTurn(async () => (await this.#cutterFor(order)).move({ log: null }));
  }

  release(forget: boolean): Promise<void> {
    this.#ending.abort();
    return this.#turns.take('', async () => {
      await this.#cutter?.close();
      if (!forget) return;
      await removeNote(join(this.#place.directory, 'cursor.json'));
      await pruneSpool(this.#place.directory, 0, 0);
    });
  }

  /**
   * The cutter, with a cursor for the order's stamp. The cursor continues if its pieces follow on from the order's
   * source, and is reset otherwise.
   */
  async #cutterFor({ stamp, source }: HoldOrder): Promise<Cutter> {
    const { directory } = this.#place;
    const emptyCursor = { stamp: 0, position: 0, base: null, inode: null, log: null };
    if (this.#cutter === null) {
      const storedCursor: Cursor = (await readCursor(directory)) ?? emptyCursor;
      // Keep the spooled pieces only if this boot wrote them.
      await pruneSpool(directory, 0, storedCursor.boot === this.#clock.bootId ? storedCursor.position : 0);
      this.#cutter = new Cutter(this.#place, storedCursor, this.#clock, this.#ending.signal);
    }
    const { cursor } = this.#cutter;
    if (cursor.stamp === stamp) return this.#cutter;
    const continuesSource = source?.stamp === cursor.stamp && source.position <= cursor.position && cursor.log !== null;
    await pruneSpool(directory, source?.position ?? 0, continuesSource ? cursor.position : 0);
    await this.#cutter.move(continuesSource ? { stamp, base: source } : { ...emptyCursor, stamp });
    return this.#cutter;
  }

  async #tidy(): Promise<void> {
    if (this.#cutter === null || this.#lastOrder === null) return;
    if (this.#clock.monotonicMs() - this.#cutter.changedMs >= QUIET_MS) return settleLog(this.#cutter);
    const mayHold = this.#clock.monotonicMs() - this.#heldMs >= HOLD_EVERY_MS;
    const limitBytes = mayHold ? this.#lastOrder.logLimitBytes : Number.POSITIVE_INFINITY;
    if (await tidyLog(this.#cutter, limitBytes, this.#timers)) this.#heldMs = this.#clock.monotonicMs();
  }

  /**
   * Drops spooled changes over the limit, so that a long bucket outage cannot fill the disk. A full piece is kept,
   * because it may be uploading.
   */
  async #limitSpool(): Promise<void> {
    if (this.#cutter === null) return;
    const { index, cursor } = this.#cutter;
    const { files, bytes } = await changesIn(this.#place.directory);
    if (bytes <= Math.max(this.#spoolLimitBytes, (index?.pages ?? 0) * (index?.pageBytes ?? 0))) return;
    if (cursor.log !== null) await this.#cutter.move({ log: null });
    await dropPieces(files);
  }

  async #cutWithoutOrders(): Promise<void> {
    const { signal } = this.#ending;
    while (!signal.aborted) {
      await pause(this.#timers, ORDER_TIMEOUT_MS, signal);
      await this.#inTurn(() => this.#limitSpool()).catch(() => {});
      if (this.#lastOrder !== null && this.#clock.monotonicMs() - this.#lastOrder.atMs < ORDER_TIMEOUT_MS) continue;
      this.#lastOrder ??= { atMs: Number.NEGATIVE_INFINITY, logLimitBytes: LOG_LIMIT_BYTES };
      // Ignore errors here. The next order hits the same error and reports it.
      await this.#inTurn(async () => {
        await this.#cutter?.cut(null);
        await this.#tidy();
      }).catch(() => {});
    }
  }

  #inTurn<T>(act: () => Promise<T>): Promise<T> {
    return this.#turns.take('', () => {
      if (this.#ending.signal.aborted) throw new Error('its copying has ended');
      return act();
    });
  }
}
