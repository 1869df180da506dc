import { lstatSync, mkdirSync, rmSync, type Stats } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { freeBytesAtSync, resultCodeOf } from '@idunn/kernel';
import { newReport, pinDirectory, pinFile, SIDE_FILES } from '@idunn/kernel/state-files';
import { sharesBlocks } from '../clone.ts';
import { copyDatabase, settle } from '../copy-database.ts';
import { makeLike, ownLike } from '../copy-file.ts';
import { type CopyAnswer, type CopyOrders, type Overlay, sourceAt, type TrialOrders } from '../copy-orders.ts';
import { copyFileStore, type EntryChoice } from '../copy-tree.ts';
import { roomOf } from '../sparse.ts';
import { outermost, RESERVE_BYTES } from '../stores.ts';
import { copySmallTables } from './small-tables.ts';
import { type FilesSurvey, survey } from './survey.ts';

/** Without an overlay, a copy has at most this many entries, so that it ends within the copier's time. */
const ENTRIES_LIMIT = 250_000;
const NAMED_TABLES = 5;

/**
 * Copies what a rehearsal needs of a state, within the limit and the free space. Databases come first. A large store of
 * files is left to an overlay where that is allowed.
 */
export async function copyForTrial(orders: CopyOrders, trial: TrialOrders): Promise<CopyAnswer> {
  const freeBytes = freeBytesAtSync(dirname(orders.to));
  if (freeBytes < RESERVE_BYTES) return { kind: 'no-space', bytes: RESERVE_BYTES, freeBytes };
  const copy = new TrialCopier(orders, trial, freeBytes - RESERVE_BYTES);
  const stores = outermost(orders.stores);
  for (const { path } of stores) copy.makeDirectory(dirname(path));
  for (const { kind, path } of orders.stores) if (kind === 'sqlite') await copy.database(path, true);
  for (const { kind, path } of stores) if (kind === 'files') await copy.files(path);
  return copy.finish();
}

class TrialCopier {
  readonly #orders: CopyOrders;
  readonly #trial: TrialOrders;
  readonly #roomBytes: number;
  readonly #databases = new Set<string>();
  readonly #directories = new Map<string, Stats | undefined>();
  readonly #overlays: Overlay[] = [];
  readonly #leftOut: string[] = [];
  #copiedBytes = 0;
  /** The size that exceeded a strict limit. */
  #excessBytes: number | null = null;

  constructor(orders: CopyOrders, trial: TrialOrders, roomBytes: number) {
    this.#orders = orders;
    this.#trial = trial;
    this.#roomBytes = roomBytes;
  }

  get #leftBytes(): number {
    return Math.min(this.#orders.limitBytes, this.#roomBytes) - this.#copiedBytes;
  }

  makeDirectory(path: string): void {
    if (this.#directories.has(path)) return;
    if (path !== '.') this.makeDirectory(dirname(path));
    mkdirSync(join(this.#orders.to, path), { recursive: true, mode: 0o700 });
    using original = pinDirectory(this.#orders.from, path);
    this.#directories.set(path, original?.status);
  }

  /**
   * Copies one database. An undeclared one may be a user's upload, and counts as a plain file if SQLite cannot read it.
   */
  async database(path: string, isDeclared: boolean): Promise<void> {
    const target = join(this.#orders.to, path);
    using directory = this.#databases.has(path) ? null : pinDirectory(this.#orders.from, dirname(path));
    const name = `${directory?.path}/${basename(path)}`;
    using file = directory && pinFile(name);
    if (file === null) return;
    this.makeDirectory(dirname(path));
    try {
      const bytes = file.status.size + (lstatSync(`${name}-wal`, { throwIfNoEntry: false })?.size ?? 0);
      if (await this.#copyDatabase(name, path, bytes, isDeclared)) makeLike(file.status, target);
      this.#databases.add(path);
    } catch (error) {
      if (!(error instanceof Error) || resultCodeOf(error) === null) throw error;
      // SQLite's own messages name no file.
      if (isDeclared) throw Object.assign(error, { message: `${path}: ${error.message}` });
      for (const ending of ['', ...SIDE_FILES]) rmSync(`${target}${ending}`, { force: true });
    }
  }

  /** Copies a database whole, or only its small tables if it does not fit. Returns false if it is left out. */
  async #copyDatabase(name: string, path: string, bytes: number, isDeclared: boolean): Promise<boolean> {
    const source = sourceAt(name, this.#orders);
    const target = join(this.#orders.to, path);
    const neededBytes = sharesBlocks(source, target) ? 0 : bytes;
    if (neededBytes > Math.max(0, this.#leftBytes)) {
      const emptied = await copySmallTables(source, target, this.#leftBytes);
      if (emptied !== null) {
        settle(target, isDeclared);
        this.#copiedBytes += lstatSync(target).size;
        const others = emptied.length > NAMED_TABLES ? ` and ${emptied.length - NAMED_TABLES} more` : '';
        const tables = `${emptied.slice(0, NAMED_TABLES).join(', ')}${others}`;
        if (emptied.length > 0) this.#leftOut.push(`${path} had its schema and small tables, but no rows of ${tables}`);
        return true;
      }
      // The database cannot be trimmed. It is copied whole, unless a strict limit or the free space forbids that.
      if (this.#exceeds(bytes) || this.#copiedBytes + bytes > this.#roomBytes) {
        this.#leftOut.push(`${path} was missing`);
        return false;
      }
    }
    this.#copiedBytes += neededBytes;
    await copyDatabase(source, target, isDeclared);
    return true;
  }

  async files(store: string): Promise<void> {
    using top = pinDirectory(this.#orders.from, store);
    if (top === null) return;
    const surveyed = survey(top, this.#orders);
    this.makeDirectory(store);
    for (const path of surveyed.databases) await this.database(join(store, path), false);

    const databasesInStore = [...this.#databases].filter((path) => path.startsWith(`${store}/`));
    const databaseFiles = databasesInStore.flatMap((path) => ['', ...SIDE_FILES].map((side) => `${path}${side}`));
    if (surveyed.isLarge && this.#mayOverlay(store, surveyed)) {
      this.#overlays.push({ store, masked: databaseFiles.map((path) => path.slice(store.length + 1)) });
      return;
    }

    const orders = { ...this.#orders, limitBytes: Number.MAX_SAFE_INTEGER };
    const alreadyHandled = new Set(databaseFiles);
    let entries = 0;
    let isWhole = true;
    const select = (path: string, status: Stats): EntryChoice => {
      if (alreadyHandled.has(path)) return 'skip';
      const bytes = status.isFile() ? roomOf(status) : 0;
      if (++entries <= ENTRIES_LIMIT && bytes <= Math.max(0, this.#leftBytes)) {
        this.#copiedBytes += bytes;
        return 'copy';
      }
      isWhole = false;
      return this.#exceeds(bytes) || entries > ENTRIES_LIMIT ? 'stop' : 'skip';
    };
    await copyFileStore(top, store, orders, newReport(), select);
    if (!isWhole) this.#leftOut.push(`${store} had only some of its files`);
  }

  /**
   * Whether a store may lie under an overlay. An overlay keeps each file's owner, so the program must own the files to
   * write them.
   */
  #mayOverlay(store: string, { owners }: FilesSurvey): boolean {
    const { stores = [], owner = '' } = this.#trial.overlay ?? {};
    return stores.includes(store) && [...owners].every((fileOwner) => `${fileOwner}:`.startsWith(owner));
  }

  /** Whether a strict limit is exceeded, by these bytes or earlier. It records the first excess for `finish`. */
  #exceeds(bytes: number): boolean {
    const totalBytes = this.#copiedBytes + bytes;
    if (this.#trial.isLimitStrict && totalBytes > this.#orders.limitBytes) this.#excessBytes ??= totalBytes;
    return this.#excessBytes !== null;
  }

  finish(): CopyAnswer {
    if (this.#excessBytes !== null) return { kind: 'too-large', bytes: this.#excessBytes };
    for (const [path, status] of [...this.#directories].toReversed()) {
      const isInStore = this.#orders.stores.some((store) => `${path}/`.startsWith(`${store.path}/`));
      if (status !== undefined) (isInStore ? makeLike : ownLike)(status, join(this.#orders.to, path));
    }
    return { kind: 'copied', bytes: this.#copiedBytes, overlays: this.#overlays, leftOut: this.#leftOut };
  }
}
