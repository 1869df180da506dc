import { isDeepStrictEqual } from 'node:util';
import { type Clock, isErrno, messageOf, sideBySide, syncToDisk } from '@idunn/kernel';
import type { SyncPinned } from '@idunn/kernel/ownership';
import { pinDirectory } from '@idunn/kernel/state-files';
import { type BlobBucket, KEYS, listsToDelete } from '@idunn/region';
import type { StorePlace, StorePosition } from '../copies/store-copier.ts';
import { entryOf } from './compare.ts';
import { StoredContents } from './contents.ts';
import type { Digests } from './digests.ts';
import { type FileList, filesOf, type ListEntry, Lists } from './lists.ts';
import { about, type Found, pinBelow, type ScanOptions, scan, shown } from './scan.ts';
import { readSent, writeSent } from './sent.ts';

/** Larger files are uploaded one at a time, because their parts are held in memory. */
const SMALL_BYTES = 2 ** 20;
const SMALL_AT_ONCE = 16;
/** A file that vanished before it was read may have been renamed, so the tree is rescanned. */
const PASSES = 3;
const THIN_EVERY = 16;

export interface UploadPorts {
  readonly bucket: BlobBucket;
  readonly clock: Clock;
}

export interface Round {
  readonly position: number;
  /** A file that changed while it was read. */
  readonly torn: string | null;
  /** Why a file is not stored. */
  readonly flaw: string | null;
}

type RoundOptions = Pick<ScanOptions, 'onDirectory'> & { readonly signal: AbortSignal };

/** Writes the file lists of one store under one stamp. One round runs at a time. */
export class Uploader {
  readonly stamp: number;
  /** The newest file list that the bucket is known to have. */
  position: number | null = null;
  untilMs: number | null = null;
  /** The progress of the current round, by bytes read. */
  percent: number | null = null;
  /** How long the last scan of the tree took. */
  scanMs = 0;
  readonly #ports: UploadPorts;
  readonly #digests: Digests;
  readonly #lists: Lists;
  readonly #contents: StoredContents;
  /** The last list whose write was started. `null` until the bucket has been queried. */
  #last: { readonly position: number; readonly entries: readonly ListEntry[] } | null = null;
  /** The users that own the store's directories. */
  readonly #owners = new Set<number>();

  constructor(ports: UploadPorts, store: StorePlace, stamp: number, digests: Digests) {
    this.stamp = stamp;
    this.#ports = ports;
    this.#digests = digests;
    this.#lists = new Lists(ports.bucket, store, stamp);
    this.#contents = new StoredContents(ports.bucket, ports.clock, digests);
  }

  /**
   * Continues after the bucket's newest list. If there is none, the source's list becomes the first, since its blobs
   * are already in the bucket.
   */
  async resume(store: StorePlace, source: StorePosition | null, signal: AbortSignal): Promise<void> {
    if (this.position !== null || (this.#last !== null && source === null)) return;
    const [newest, sent] = await Promise.all([this.#lists.newest(), readSent(store), this.#digests.load()]);
    const position = Math.max(newest ?? 0, sent?.stamp === this.stamp ? sent.position : 0);
    if (newest !== null) {
      const { entries, untilMs } = await this.#lists.read(newest, signal);
      [this.#last, this.position, this.untilMs] = [{ position, entries }, newest, untilMs];
      this.#contents.listed(entries);
      return;
    }
    const sourceList =
      source && (await new Lists(this.#ports.bucket, store, source.stamp).find(source.position, signal));
    if (sourceList === null) this.#last = { position, entries: [] };
    else await this.#write(store, position + 1, sourceList, signal);
  }

  /** Uploads the changed files, and then a new list unless it would be identical. Call `resume` first. */
  async round(store: StorePlace, options: RoundOptions): Promise<Round> {
    const last = this.#last;
    if (last === null) throw new TypeError('a round before the bucket was asked');
    const untilMs = this.#ports.clock.wallMs();
    using top = pinDirectory(store.root, store.path);
    await store.requireState?.();
    // Writing an empty list instead would make a lost disk the newest copy.
    if (top === null && last.entries.length > 1) throw new Error('its directory is gone');

    const flaws = new Map<string, string>();
    let entries: readonly (ListEntry | null)[] = [{ kind: 'directory', path: '.', mode: 0o700 }];
    for (let pass = 1; pass <= PASSES; pass++) {
      if (top === null || (pass > 1 && !entries.includes(null))) break;
      const prefix = `${KEYS.blobs(store.service)}${this.stamp}/${store.id}/${last.position + 1}/`;
      entries = await this.#storeTree(top, { ...options, inner: store.inner }, prefix, flaws);
    }
    await store.requireState?.();

    const list = entries.filter((entry) => entry !== null);
    const isSame = this.position === last.position && isDeepStrictEqual(list, last.entries);
    const position = last.position + (isSame ? 0 : 1);
    // If a file could not be read, the list lacks its newest writes, so the copy's time does not advance.
    const wholeUntilMs = flaws.size === 0 ? untilMs : (this.untilMs ?? 0);
    if (isSame) this.untilMs = wholeUntilMs;
    else {
      await this.#write(
        store,
        position,
        { schema: 'idunn.files/v1', untilMs: wholeUntilMs, entries: list },
        options.signal,
      );
    }
    const torn = filesOf(list).find((file) => file.torn === true);
    const flaw = [...flaws.values()][0] ?? null;
    return { position, torn: torn === undefined ? null : shown(torn.path), flaw };
  }

  /**
   * Scans the tree, uploads the changed files, and returns the entries of the new list. A `null` entry is a file that
   * vanished before it was read. A file without read permission keeps its entry from the last list.
   */
  async #storeTree(
    top: SyncPinned,
    options: RoundOptions & ScanOptions,
    prefix: string,
    flaws: Map<string, string>,
  ): Promise<readonly (ListEntry | null)[]> {
    const onDirectory = (directory: SyncPinned, path: string): void => {
      if (directory.status.uid !== 0) this.#owners.add(directory.status.uid);
      options.onDirectory?.(directory, path);
    };
    const beganMs = this.#ports.clock.monotonicMs();
    const tree = await scan(top, { ...options, onDirectory });
    this.scanMs = this.#ports.clock.monotonicMs() - beganMs;
    this.#digests.keep(tree);

    const entries = tree.map((scanned) => (scanned.kind === 'file' ? this.#contents.known(scanned) : entryOf(scanned)));
    const isNew = (scanned: Found, index: number): boolean =>
      scanned.kind === 'directory' ? this.#digests.get(scanned.fingerprint) === undefined : entries[index] === null;
    const changed = [...tree.entries()].filter(([index, scanned]) => isNew(scanned, index));

    const allBytes = changed.reduce((sum, [, { size }]) => sum + size, 1);
    let doneBytes = 0;
    const store = async ([index, scanned]: [number, Found]): Promise<void> => {
      options.signal.throwIfAborted();
      using pinned = pinBelow(top, scanned.path);
      try {
        if (scanned.kind === 'file' && pinned?.status.isFile() === true) {
          this.#refuseForeign(pinned, scanned.path);
          entries[index] = await this.#contents.store(pinned, scanned.path, prefix, options.signal);
        } else if (scanned.kind === 'directory' && pinned?.status.isDirectory() === true) {
          await syncToDisk(pinned.path);
          this.#digests.set(scanned.fingerprint, '');
        }
      } catch (error) {
        if (scanned.kind !== 'file' || !isErrno(error, 'EACCES')) throw about(scanned.path, error);
        flaws.set(scanned.path, messageOf(about(scanned.path, error)));
        entries[index] = filesOf(this.#last?.entries ?? []).find(({ path }) => path === scanned.path) ?? null;
      }
      doneBytes += scanned.size;
      this.percent = Math.floor((100 * doneBytes) / allBytes);
    };

    flaws.clear();
    await sideBySide(
      changed.filter(([, { size }]) => size <= SMALL_BYTES),
      SMALL_AT_ONCE,
      store,
    );
    await sideBySide(
      changed.filter(([, { size }]) => size > SMALL_BYTES),
      1,
      store,
    );
    return entries;
  }

  /**
   * Refuses a hard link to another user's file. With such a link, the program could make a root daemon read a file that
   * the program itself may not read.
   */
  #refuseForeign({ status }: SyncPinned, path: string): void {
    const isForeign = process.geteuid?.() === 0 && this.#owners.size > 0 && !this.#owners.has(status.uid);
    if (!isForeign || status.nlink <= 1) return;
    throw Object.assign(new Error(`${shown(path)} is a hard link to another user's file`), { code: 'EACCES' });
  }

  async #write(store: StorePlace, position: number, list: FileList, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    this.#last = { position, entries: list.entries };
    this.#contents.listed(list.entries);
    await writeSent(store, { stamp: this.stamp, position });
    await this.#lists.write(position, list, signal);
    [this.position, this.untilMs] = [position, list.untilMs];
    if (position % THIN_EVERY === 0 && store.mayThin?.() !== false) void this.#thin(signal);
  }

  /**
   * Thins the lists to keep the listing short. The periodic cleanup deletes the rest, including lists from earlier
   * days.
   */
  async #thin(signal: AbortSignal): Promise<void> {
    const lists = await this.#lists.all().catch(() => []);
    const retention = { nowMs: lists.at(-1)?.modifiedMs ?? 0, keepMs: Number.POSITIVE_INFINITY };
    if (!signal.aborted) await this.#ports.bucket.remove(listsToDelete(lists, retention));
  }
}
