// One pass that makes a copy equal to a directory in use. Programs may plant links in the original at any time, so each
// of its directories is entered by its descriptor. Nothing else may use the copy meanwhile.

import {
  closeSync,
  constants,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readlinkSync,
  type Stats,
  symlinkSync,
} from 'node:fs';
import { basename, dirname } from 'node:path';
import { MARKS } from '@idunn/kernel/messages';
import { isErrno, pinSync, type SyncPinned } from '@idunn/kernel/trees';
import { ENTRIES_LIMIT } from '../copy/walk.ts';
import { type BlockWatch, copyBlocks } from './blocks.ts';
import { removeEntry, statusOf } from './entries.ts';
import { Linker, type LinkOrders } from './links/linker.ts';
import { areEqualFiles, isCopyOf, looksAlike } from './links/own-file.ts';
import { applyMetadata, makeFifo, metadataOf, moveMicroseconds, shuffleMicroseconds } from './metadata.ts';
import { type MirrorEntry, SETTLED_AFTER_MS, stampOf } from './mirror-index.ts';
import { bytesOf, PATH_LIMIT_BYTES, type RawPath, rawPath, readable } from './names.ts';
import { sortedNames } from './walk.ts';
import { type ByteRange, contentStamp, noteWritten } from './written.ts';

/** The most entries that a pass names as not copied exactly. */
const FLAWS_LIMIT = 20;
const SMALL_BYTES = 1_024 ** 2;

export interface PassOrders extends BlockWatch {
  readonly from: string;
  readonly to: string;
  /** When the pass began, by the wall clock. That is before `mapped` was read. */
  readonly beganMs: number;
  /** The inodes that a process can write through memory, which moves no time. */
  readonly mapped: ReadonlySet<number>;
  /** Something else may have changed the copy since the last pass. */
  readonly checksCopy: boolean;
  /** No program runs on the copy, but `linkTree` may give its files further names, which moves their ctimes. */
  readonly mayBeLinked?: boolean | undefined;
  readonly links?: LinkOrders | undefined;
  /** By directory, the names that are neither copied nor deleted in the copy. */
  readonly leftOut?: { get(directory: RawPath): { has(name: RawPath): boolean } | undefined } | undefined;
  /** Whether a file of the copy may be written in place. Without this, only one with a single name may. */
  readonly mayOverwrite?: ((inode: number) => boolean) | undefined;
  /** Directories whose copy stays as it is. */
  readonly skipped?: ReadonlySet<RawPath>;
  /** Called for each entry whose copy may have changed. */
  readonly onWritten?: (path: RawPath) => void;
  /** A file in which to note the ranges that are written into large files. See `WrittenRanges`. */
  readonly writtenIn?: string | undefined;
  /** Called before a directory's entries are copied. What it returns is called afterwards. */
  readonly onDirectory?: (path: RawPath, names: readonly RawPath[]) => (() => void) | undefined;
}

export interface PassResult {
  readonly top: MirrorEntry;
  /** The number of changes. With 0, the copy is what the original was at the beginning of this pass. */
  readonly changes: number;
  readonly entries: number;
  readonly bytes: number;
  /** How many of those bytes are in linked files. */
  readonly linkedBytes: number;
  /** See `Linker.edited`. */
  readonly edited: readonly RawPath[];
  readonly flaws: readonly string[];
}

/**
 * Runs one pass over a directory or a single file. `known` is the result of the last pass, and is used up. Changes the
 * working directory.
 */
export async function mirror(orders: PassOrders, known: MirrorEntry | undefined): Promise<PassResult> {
  using top = pinSync(orders.from);
  if (top === null || !(top.status.isDirectory() || top.status.isFile()))
    throw new Error(`${orders.from} is not a directory or a file`);
  const pass = new Pass(orders);
  const copying = top.status.isFile() ? pass.file(top.status, known) : pass.directory(top, '', known);
  const entry = await copying.finally(() => process.chdir('/'));
  const { changes, entries, bytes, linkedBytes, flaws, linker } = pass;
  return { top: entry, changes, entries, bytes: bytes + linkedBytes, linkedBytes, edited: linker?.edited ?? [], flaws };
}

type SeenDirectory = Readonly<{ path: RawPath; name: RawPath; status: Stats }>;

interface ListedDirectory {
  readonly children: Map<RawPath, MirrorEntry>;
  /** Whether `children` has all that the copy has. */
  readonly isTrusted: boolean;
  readonly isBelowLinks: boolean;
}

class Pass {
  changes = 0;
  entries = 0;
  bytes = 0;
  linkedBytes = 0;
  readonly flaws: string[] = [];
  readonly linker: Linker | undefined;
  readonly #orders: PassOrders;
  readonly #to: RawPath;
  /** The first name of each file with several, by device and fingerprint. */
  readonly #linked = new Map<string, { readonly copy: Buffer; readonly entry: MirrorEntry }>();
  readonly #stillLinked = new Set<number>();

  constructor(orders: PassOrders) {
    this.#orders = orders;
    this.#to = rawPath(orders.to);
    this.linker = orders.links && new Linker(orders.links, orders);
  }

  /** Mirrors a top that is a file. If another file has just taken its name, the next pass copies that. */
  async file(status: Stats, last: MirrorEntry | undefined): Promise<MirrorEntry> {
    process.chdir(dirname(this.#orders.from));
    this.bytes += status.size;
    const entry = await this.#leaf(rawPath(basename(this.#orders.from)), '', status, last);
    if (entry === null) this.changes += 1;
    return entry ?? { original: '', isSettled: false, copy: '' };
  }

  /**
   * Mirrors a directory. `path` is empty for the top, and otherwise begins with a slash. `isBelowLinks` says that its
   * parent's files are linked.
   */
  async directory(
    source: SyncPinned,
    path: RawPath,
    last: MirrorEntry | undefined,
    isBelowLinks = false,
  ): Promise<MirrorEntry> {
    const copy = bytesOf(this.#to + path);
    const changesBefore = this.changes;
    const isTrusted = last?.children !== undefined && !this.#orders.checksCopy;
    if (!isTrusted && statusOf(copy)?.isDirectory() !== true) {
      await this.#remove(copy);
      mkdirSync(copy, { mode: 0o700 });
    }
    // A short path is much quicker to resolve than one through `/proc`.
    process.chdir(source.path);
    const children = last?.children ?? new Map<RawPath, MirrorEntry>();
    const { names, linked } = this.#hasSameLinks({ path, name: '.', status: source.status }, last, isBelowLinks)
      ? { names: [...children.keys()].toSorted(), linked: last?.linked }
      : await this.#list(path, last, { children, isTrusted, isBelowLinks });
    this.#count(names.length, linked);
    const done = this.#orders.onDirectory?.(path, names);
    await this.#entriesOf(source, path, names, children, linked !== undefined);
    done?.();
    if (this.changes === changesBefore && this.#isCurrent(source.status, copy, last)) return { ...last, linked };
    return { ...this.#finish(bytesOf(`${source.path}/.`), source.status, path), children, linked };
  }

  /**
   * Whether a directory need not be listed. While its fingerprint stays, each name leads to the same inode. `name`
   * leads there from the working directory.
   */
  #hasSameLinks({ path, name, status }: SeenDirectory, last: MirrorEntry | undefined, isAbove: boolean): boolean {
    const { linker } = this;
    if (last?.linked?.isSettled !== true || linker?.linkable.covers(path, isAbove) !== true) return false;
    // The copied entries of a directory may be due for a link.
    if (last.children === undefined || (this.#orders.checksCopy && last.children.size > 0)) return false;
    return this.#isCurrent(status, bytesOf(this.#to + path), last) && linker.areCurrent(path, name, last.linked.list);
  }

  /** Lists the working directory, updates its links, and deletes what it no longer has. Returns the names to copy. */
  async #list(
    path: RawPath,
    last: MirrorEntry | undefined,
    { children, isTrusted, isBelowLinks }: ListedDirectory,
  ): Promise<{ names: readonly RawPath[]; linked: MirrorEntry['linked'] }> {
    const [{ linker }, leftOut] = [this, this.#orders.leftOut?.get(path)];
    // The names are sorted, so that a file with several names has the same first one in each pass.
    const all = sortedNames('.').filter((name) => leftOut?.has(name) !== true);
    const isLinked = linker?.linkable.inDirectory(path, all, isBelowLinks) === true;
    const sorted = linker?.sort(path, all, last, isLinked);
    const copied = new Set(sorted?.others ?? all);
    const stays = (name: RawPath): boolean =>
      leftOut?.has(name) === true || (linker?.isApart === false && sorted?.wanted.has(name) === true);
    const present = isTrusted ? [] : readdirSync(bytesOf(this.#to + path), 'latin1').filter((name) => !stays(name));
    for (const name of new Set([...children.keys(), ...present]))
      if (!copied.has(name)) await this.#forget(children, path, name);
    if (linker === undefined || sorted === undefined) return { names: all, linked: undefined };

    const changesBefore = linker.changes;
    const linked = await linker.update(sorted);
    this.changes += linker.changes - changesBefore;
    return { names: sorted.others, linked: isLinked ? linked : undefined };
  }

  #count(copied: number, linked: MirrorEntry['linked']): void {
    this.entries += copied + (linked?.files ?? 0);
    this.linkedBytes += linked?.bytes ?? 0;
    if (this.entries > ENTRIES_LIMIT) throw new Error(`${this.#orders.from} has more than ${ENTRIES_LIMIT} entries`);
  }

  async #entriesOf(
    source: SyncPinned,
    above: RawPath,
    names: readonly RawPath[],
    known: Map<RawPath, MirrorEntry>,
    hasLinks: boolean,
  ): Promise<void> {
    const directories: RawPath[] = [];
    for (const name of names) {
      this.#orders.onChunk(0, 0);
      const path = `${above}/${name}`;
      const last = known.get(name);
      const status = statusOf(bytesOf(name));
      if (status === undefined || !this.#isCopied(path, status)) {
        if (status === undefined || last !== undefined || statusOf(bytesOf(this.#to + path)) !== undefined)
          await this.#forget(known, above, name);
        continue;
      }
      if (status.isDirectory()) {
        // Most directories of a large folder have only linked files, and entering each would lengthen the freeze.
        if (last?.children?.size === 0 && this.#hasSameLinks({ path, name, status }, last, hasLinks))
          this.#count(0, last.linked);
        else directories.push(name);
      } else {
        this.bytes += status.isFile() ? status.size : 0;
        if (status.nlink === 1 && !this.#orders.checksCopy && this.#isCurrent(status, null, last)) continue;
        const entry = await this.#leaf(name, path, status, last);
        if (entry === null) await this.#forget(known, above, name);
        else known.set(name, entry);
      }
    }
    for (const name of directories) {
      const path = `${above}/${name}`;
      using inner = pinSync(bytesOf(`${source.path}/${name}`));
      if (inner?.status.isDirectory() !== true) await this.#forget(known, above, name);
      else if (this.#orders.skipped?.has(path) === true) known.set(name, { original: '', isSettled: false, copy: '' });
      else known.set(name, await this.directory(inner, path, known.get(name), hasLinks));
    }
  }

  /** Whether an entry is copied. A socket is left out without a note, because its program makes a new one. */
  #isCopied(path: RawPath, status: Stats): boolean {
    if (path.length > PATH_LIMIT_BYTES) this.#note(`${path.slice(0, 200)}…`, `${MARKS.leftOut}: ${MARKS.longPath}`);
    else if (status.isBlockDevice() || status.isCharacterDevice()) this.#note(path, `${MARKS.leftOut}: it is a device`);
    else return !status.isSocket();
    return false;
  }

  #isCurrent(status: Stats, copy: Buffer | null, last: MirrorEntry | undefined): last is MirrorEntry {
    if (last?.isSettled !== true || last.original !== stampOf(status)) return false;
    if (status.isFile() && this.#orders.mapped.has(status.ino)) return false;
    if (copy === null || !this.#orders.checksCopy) return true;
    const present = statusOf(copy);
    if (present === undefined) return false;
    if (stampOf(present) === last.copy) return true;
    const isSameFile = !status.isDirectory() && last.copy.startsWith(`${present.ino} `);
    return this.#orders.mayBeLinked === true && isSameFile && looksAlike(present, status);
  }

  /**
   * Mirrors an entry that is no directory. Returns `null` if the entry has gone, or has become something else
   * meanwhile.
   */
  async #leaf(name: RawPath, path: RawPath, status: Stats, last: MirrorEntry | undefined): Promise<MirrorEntry | null> {
    const copy = bytesOf(this.#to + path);
    const key = `${status.dev} ${stampOf(status)}`;
    const hasLinks = status.isFile() && status.nlink > 1;
    const first = hasLinks ? this.#linked.get(key) : undefined;
    if (first !== undefined) {
      if (statusOf(copy)?.ino !== lstatSync(first.copy).ino) {
        await this.#remove(copy);
        linkSync(first.copy, copy);
        first.entry.copy = stampOf(lstatSync(copy));
      }
      return first.entry;
    }
    const isCurrent = this.#isCurrent(status, copy, last) || this.#isIdleMapping(bytesOf(name), status, copy, last);
    const isKnown = last !== undefined;
    const entry = isCurrent && isKnown ? last : await this.#copyLeaf(bytesOf(name), path, status, isKnown);
    if (entry !== null && hasLinks) this.#linked.set(key, { copy, entry });
    return entry;
  }

  /**
   * Whether a small file that is mapped for writing still equals its snapshot. Every open SQLite database has one, so
   * an idle service would otherwise be frozen for each copy.
   */
  #isIdleMapping(name: Buffer, status: Stats, copy: Buffer, last: MirrorEntry | undefined): boolean {
    const { mapped, mayBeLinked, beganMs } = this.#orders;
    if (mayBeLinked !== true || !status.isFile() || !mapped.has(status.ino) || status.size > SMALL_BYTES) return false;
    if (last?.original !== stampOf(status) || status.ctimeMs + SETTLED_AFTER_MS >= beganMs) return false;
    using source = pinSync(name);
    const present = statusOf(copy);
    if (source?.status.ino !== status.ino || present?.isFile() !== true || !looksAlike(present, status)) return false;
    return areEqualFiles(source.path, copy);
  }

  /** `isKnown`: the index has the entry, so only finished passes have changed its copy. */
  async #copyLeaf(name: Buffer, path: RawPath, seen: Stats, isKnown: boolean): Promise<MirrorEntry | null> {
    const copy = bytesOf(this.#to + path);
    using source = pinSync(name);
    if (source?.status.ino !== seen.ino || (source.status.mode ^ seen.mode) & constants.S_IFMT) return null;
    const present = statusOf(copy);
    if (present !== undefined && this.#mayStayLinked(name, copy, present))
      return this.#finish(name, source.status, path);
    // Writing into a file with several names would change the others too.
    const isWritable = ({ nlink, ino }: Stats): boolean => this.#orders.mayOverwrite?.(ino) ?? nlink === 1;
    const isReplaced = present !== undefined && !(seen.isFile() && present.isFile() && isWritable(present));
    if (isReplaced) await this.#remove(copy);
    const { writtenIn, mayBeLinked = false } = this.#orders;
    // A small file is quicker to read whole.
    const isNoted = writtenIn !== undefined && present?.isFile() === true && present.size >= SMALL_BYTES && !isReplaced;
    const written: ByteRange[] | undefined = isNoted && isKnown && seen.isFile() ? [] : undefined;
    if (seen.isFile()) {
      using files = new DisposableStack();
      const from = files.adopt(openSync(source.path, 'r'), closeSync);
      const to = files.adopt(
        openSync(copy, constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW, 0o600),
        closeSync,
      );
      copyBlocks(from, to, this.#orders, written);
      // The readers of a snapshot know a changed file by its time.
      if (present !== undefined && (mayBeLinked || writtenIn !== undefined)) {
        if (isKnown) moveMicroseconds(copy, present, source.status);
        else shuffleMicroseconds(copy, source.status);
      }
    } else if (seen.isSymbolicLink()) {
      const aim = aimOf(name);
      if (aim === null) return null;
      symlinkSync(aim, copy);
    } else if (!makeFifo(copy)) {
      this.#note(path, `${MARKS.leftOut}: no named pipe can be made here`);
      return null;
    }
    const entry = this.#finish(name, source.status, path);
    if (isNoted && written) noteWritten(writtenIn, path, contentStamp(present), contentStamp(lstatSync(copy)), written);
    return entry;
  }

  /** Whether a file that `linkTree` shares still equals its original. A new copy of it would take room. */
  #mayStayLinked(name: Buffer, copy: Buffer, present: Stats): boolean {
    if (!this.#orders.mayBeLinked || present.nlink === 1) return false;
    // Two names of the copy may share an inode although their originals no longer do.
    if (this.#stillLinked.has(present.ino) || !isCopyOf(name, copy)) return false;
    this.#stillLinked.add(present.ino);
    return true;
  }

  /** `status` was read before the content, so a write in between shows in the next pass. */
  #finish(original: Buffer, status: Stats, path: RawPath): MirrorEntry {
    const { beganMs, mapped } = this.#orders;
    const copy = bytesOf(this.#to + path);
    this.changes += 1;
    this.#orders.onWritten?.(path);
    if (!applyMetadata(copy, metadataOf(original, status))) this.#note(path, 'has lost an extended attribute');
    const isSettled = status.ctimeMs + SETTLED_AFTER_MS < beganMs && !(status.isFile() && mapped.has(status.ino));
    return { original: stampOf(status), isSettled, copy: stampOf(lstatSync(copy)) };
  }

  async #forget(known: Map<RawPath, MirrorEntry>, above: RawPath, name: RawPath): Promise<void> {
    known.delete(name);
    await this.#remove(bytesOf(`${this.#to}${above}/${name}`));
  }

  async #remove(copy: Buffer): Promise<void> {
    this.changes += 1;
    await removeEntry(copy);
  }

  #note(path: RawPath, text: string): void {
    if (this.flaws.length < FLAWS_LIMIT) this.flaws.push(`${readable(path.slice(1, 500))} ${text}`);
  }
}

function aimOf(link: Buffer): Buffer | null {
  try {
    return readlinkSync(link, 'buffer');
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'EINVAL')) return null;
    throw error;
  }
}
