import { join } from 'node:path';
import type { Clock } from '@idunn/kernel';
import { isThere, RESTORING } from '@idunn/kernel/state-files';
import { type Pages, writePiece } from '../piece.ts';
import { allPages, changedPages, holds, type LogIndex, LogLost, readIndex } from './log.ts';
import { OpenDatabase } from './open-database.ts';
import type { HeldStore } from './protocol.ts';
import { type Cursor, spooled, writeCursor } from './spool.ts';

/**
 * Cuts one database into pieces, i.e. writes its committed pages to spool files. It always holds a read transaction
 * that began at or before the last commit that it has cut. No checkpoint can pass that commit, and SQLite restarts the
 * log only once all of it is checkpointed. So no checkpoint, by any process, lets a frame be overwritten before it is
 * in a piece.
 */
export class Cutter {
  cursor: Cursor;
  /** The progress of a full copy that is being written. */
  percent: number | null = null;
  database: OpenDatabase | null = null;
  /** SQLite's index of the write-ahead log, as it was when commits were last copied to the spool. */
  index: LogIndex | null = null;
  /** The spool has everything that was committed before this wall time. */
  untilMs = 0;
  /** When the last piece was spooled, by the monotonic clock. */
  changedMs = 0;
  readonly #place: HeldStore;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  #endReading: (() => void) | null = null;
  /** True if a read transaction has been open continuously since the cursor's commit was copied to the spool. */
  #isUnbroken = false;

  constructor(place: HeldStore, cursor: Cursor, clock: Clock, signal: AbortSignal) {
    this.#place = place;
    this.cursor = cursor;
    this.#clock = clock;
    this.#signal = signal;
  }

  async move(change: Partial<Cursor>): Promise<void> {
    const cursor = { ...this.cursor, ...change, boot: this.#clock.bootId };
    await writeCursor(this.#place.directory, cursor);
    this.cursor = cursor;
  }

  /** Opens the database that is currently at the path. */
  async open(): Promise<OpenDatabase | null> {
    if (await this.#isOverwritten()) {
      await this.move({ log: null });
      await this.close();
    }
    if (this.database?.isCurrent === false) await this.close();
    if (this.database === null && isThere(join(this.#place.root, RESTORING))) throw new Error('it is being restored');
    this.database ??= await OpenDatabase.open(this.#place);
    this.#endReading ??= this.database?.read() ?? null;
    return this.database;
  }

  /**
   * Detects a write from outside SQLite, such as by `cp`. Once every frame before our read transaction is checkpointed,
   * SQLite does not write to the database file. A new modification time then means that something else did.
   */
  async #isOverwritten(): Promise<boolean> {
    const { database, index } = this;
    if (database === null || index === null || !this.#isUnbroken || index.copiedBack < index.frames) return false;
    return (await database.files.database.stat()).mtimeMs !== index.modifiedMs;
  }

  /** Declares that the database is exactly at the cursor's position. */
  async adopt(): Promise<void> {
    const database = await this.open();
    const index = database === null ? null : await readIndex(database.files);
    if (database === null || index?.frames !== 0) return;
    await this.move({ inode: database.inode, log: placeOf(index) });
    this.#isUnbroken = true;
  }

  /** Spools what was committed since the last call. `fullAt`: the position of a full piece, should one be needed. */
  async cut(fullAt: number | null): Promise<void> {
    const untilMs = this.#clock.wallMs();
    const database = await this.open();
    if (database === null) await this.#cutNothing(fullAt, untilMs);
    else {
      let endSpareRead: (() => void) | null = database.read();
      try {
        const index = await readIndex(database.files);
        await this.#spool(database, index, fullAt, untilMs);
        // Keep the new read transaction, and let `finally` end the old one. They overlap, so the log stays protected.
        [endSpareRead, this.#endReading] = [this.#endReading, endSpareRead];
        this.index = index;
        this.#isUnbroken = true;
      } catch (error) {
        if (error instanceof LogLost) await this.move({ log: null });
        throw error;
      } finally {
        this.percent = null;
        endSpareRead?.();
        if (this.cursor.log === null) this.#releaseLog(database);
      }
    }
    this.untilMs = untilMs;
  }

  /**
   * Ends our read transaction, so that the log does not keep growing while a full copy cannot be made. The full copy
   * needs none of the old frames.
   */
  #releaseLog(database: OpenDatabase): void {
    this.#endReading?.();
    this.#endReading = null;
    this.#isUnbroken = false;
    database.checkpoint();
  }

  async #spool(database: OpenDatabase, index: LogIndex, fullAt: number | null, untilMs: number): Promise<void> {
    const { files, inode } = database;
    const framesCut = await this.#framesCut(database, index);
    if (framesCut === index.frames) {
      if (this.cursor.log?.salts !== index.salts) await this.move({ log: placeOf(index) });
      return;
    }

    // If commits may have been missed, write a full piece. `log: null` remembers that need if this attempt fails.
    if (framesCut === null && this.cursor.log !== null) await this.move({ log: null });
    const to = framesCut === null ? fullAt : this.cursor.position + 1;
    if (to === null) throw new Error('it needs a full copy');
    const head = { from: framesCut === null ? 0 : to - 1, to, pageBytes: index.pageBytes, pages: index.pages, untilMs };
    const pages =
      framesCut === null ? this.#withProgress(allPages(files, index), index) : changedPages(files, index, framesCut);
    // Sync the data locally before it is uploaded, so that a power cut cannot leave the database behind its copy (R7).
    const synced = [files.log, ...(framesCut === null ? [files.database] : [])].map((file) => file.datasync());
    const done = await Promise.allSettled([writePiece(spooled(this.#place.directory, head), head, pages), ...synced]);
    for (const result of done) if (result.status === 'rejected') throw result.reason;
    await this.move({ position: to, inode, log: placeOf(index) });
    this.changedMs = this.#clock.monotonicMs();
  }

  /** How many frames of the present log are in pieces; `null` when commits may have been missed. */
  async #framesCut({ files, inode }: OpenDatabase, index: LogIndex): Promise<number | null> {
    const { log } = this.cursor;
    if (log === null || this.cursor.inode !== inode) return null;
    // New salts mean that SQLite restarted the log. Only an unbroken read proves that no commit was missed.
    if (log.salts !== index.salts) return this.#isUnbroken ? 0 : null;
    if (log.frames > index.frames) return null;
    return (this.#isUnbroken && log.frames === 0) || (await holds(files, log, index.pageBytes)) ? log.frames : null;
  }

  /**
   * Handles a missing database file. If the program has not created it yet, an empty piece is spooled. If the file has
   * vanished, this throws, so that its last copy stays the newest.
   */
  async #cutNothing(fullAt: number | null, untilMs: number): Promise<void> {
    if (this.cursor.inode !== null) throw new Error('it is missing');
    if (this.cursor.log !== null) return;
    if (fullAt === null) throw new Error('it needs a full copy');
    const head = { from: 0, to: fullAt, pageBytes: 0, pages: 0, untilMs };
    await writePiece(spooled(this.#place.directory, head), head, []);
    await this.move({ position: fullAt, log: { salts: '', frames: 0, checksum: '' } });
  }

  async *#withProgress(pages: Pages, index: LogIndex): Pages {
    let count = 0;
    for await (const batch of pages) {
      this.#signal.throwIfAborted();
      count += batch.length;
      this.percent = (100 * count) / index.pages;
      yield batch;
    }
  }

  async close(): Promise<void> {
    const { database, index } = this;
    this.database = null;
    this.index = null;
    this.#endReading = null;
    this.#isUnbroken = false;
    // On failure, close anyway. SQLite then treats the log as it would without us.
    if (database !== null && index !== null) await this.#emptyOrphanedLog(database, index).catch(() => {});
    await database?.close();
  }

  /**
   * Empties the log of a database that was renamed, as the last connection would have done without us. Otherwise SQLite
   * would apply the log to the next file at that path. A commit that is not in the spool yet may belong to that file,
   * and then the log is kept.
   */
  async #emptyOrphanedLog(database: OpenDatabase, last: LogIndex): Promise<void> {
    if (database.isCurrent || isThere(join(this.#place.root, RESTORING))) return;
    const { salts, frames } = await readIndex(database.files);
    if (salts === last.salts && frames === last.frames && database.hasLeftLog) database.emptyLog();
  }
}

const placeOf = ({ salts, frames, checksum }: LogIndex): Cursor['log'] => ({ salts, frames, checksum });
