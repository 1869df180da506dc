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
  unlinkSync,
} from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { MARKS } from '@idunn/kernel/messages';
import { isErrno, pinSync, removeTree, type SyncPinned } from '@idunn/kernel/trees';
import { ENTRIES_LIMIT } from '../copy/walk.ts';
import { type BlockWatch, copyBlocks, hasSameBytes } from './blocks.ts';
import { applyMetadata, makeFifo, metadataOf } from './metadata.ts';
import { type MirrorEntry, stampOf } from './mirror-index.ts';
import { bytesOf, PATH_LIMIT_BYTES, type RawPath, rawPath, readable } from './names.ts';
import { sortedNames } from './walk.ts';

/**
 * A file that changed less than this before a pass may change again without a new ctime: times move in steps of up to
 * a second, and a write sets them before it stores its bytes.
 */
const SETTLED_AFTER_MS = 1_050;
/** The most entries that a pass names as not copied exactly. */
const FLAWS_LIMIT = 20;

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
  /** Directories whose copy stays as it is. */
  readonly skipped?: ReadonlySet<RawPath>;
  /** Called for each entry whose copy may have changed. */
  readonly onWritten?: (path: RawPath) => void;
  /** Called before a directory's entries are copied. What it returns is called afterwards. */
  readonly onDirectory?: (path: RawPath, names: readonly RawPath[]) => (() => void) | undefined;
}

export interface PassResult {
  readonly top: MirrorEntry;
  /** The number of changes. With 0, the copy is what the original was at the beginning of this pass. */
  readonly changes: number;
  readonly entries: number;
  readonly bytes: number;
  readonly flaws: readonly string[];
}

/** Runs one pass. `known` is the result of the last pass, and is used up. Changes the working directory. */
export async function mirror(orders: PassOrders, known: MirrorEntry | undefined): Promise<PassResult> {
  using top = pinSync(orders.from);
  if (top?.status.isDirectory() !== true) throw new Error(`${orders.from} is not a directory`);
  const pass = new Pass(orders);
  const entry = await pass.directory(top, '', known).finally(() => process.chdir('/'));
  const { changes, entries, bytes, flaws } = pass;
  return { top: entry, changes, entries, bytes, flaws };
}

const statusOf = (path: Buffer): Stats | undefined => lstatSync(path, { throwIfNoEntry: false });

const looksAlike = (one: Stats, other: Stats): boolean =>
  (['size', 'mode', 'uid', 'gid', 'mtimeMs'] as const).every((key) => Math.floor(one[key]) === Math.floor(other[key]));

class Pass {
  changes = 0;
  entries = 0;
  bytes = 0;
  readonly flaws: string[] = [];
  readonly #orders: PassOrders;
  readonly #to: RawPath;
  /** The first name of each file with several, by device and stamp. */
  readonly #linked = new Map<string, { readonly copy: Buffer; readonly entry: MirrorEntry }>();
  readonly #stillLinked = new Set<number>();

  constructor(orders: PassOrders) {
    this.#orders = orders;
    this.#to = rawPath(orders.to);
  }

  /** Mirrors a directory. `path` is empty for the top, and otherwise begins with a slash. */
  async directory(source: SyncPinned, path: RawPath, last: MirrorEntry | undefined): Promise<MirrorEntry> {
    const copy = bytesOf(this.#to + path);
    const changesBefore = this.changes;
    const isTrusted = last?.children !== undefined && !this.#orders.checksCopy;
    if (!isTrusted && statusOf(copy)?.isDirectory() !== true) {
      await this.#remove(copy);
      mkdirSync(copy, { mode: 0o700 });
    }
    // The names are sorted, so that a file with several names has the same first one in each pass.
    const names = sortedNames(source.path);
    const children = last?.children ?? new Map<RawPath, MirrorEntry>();
    const wanted = new Set(names);
    for (const name of new Set([...children.keys(), ...(isTrusted ? [] : readdirSync(copy, 'latin1'))]))
      if (!wanted.has(name)) await this.#forget(children, path, name);
    const done = this.#orders.onDirectory?.(path, names);
    await this.#entriesOf(source, path, names, children);
    done?.();
    if (this.changes === changesBefore && this.#isCurrent(source.status, copy, last)) return last;
    return { ...this.#finish(bytesOf(`${source.path}/.`), source.status, path), children };
  }

  async #entriesOf(source: SyncPinned, above: RawPath, names: readonly RawPath[], known: Map<RawPath, MirrorEntry>) {
    this.entries += names.length;
    if (this.entries > ENTRIES_LIMIT) throw new Error(`${this.#orders.from} has more than ${ENTRIES_LIMIT} entries`);
    const directories: RawPath[] = [];
    // A short path is much quicker to resolve than one through `/proc`.
    process.chdir(source.path);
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
      if (status.isDirectory()) directories.push(name);
      else {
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
      else known.set(name, await this.directory(inner, path, known.get(name)));
    }
  }

  /** Whether an entry is copied. A socket is left out without a note, because its program makes a new one. */
  #isCopied(path: RawPath, status: Stats): boolean {
    if (path.length > PATH_LIMIT_BYTES) this.#note(`${path.slice(0, 200)}…`, `${MARKS.leftOut}: its path is too long`);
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
    const entry = this.#isCurrent(status, copy, last) ? last : await this.#copyLeaf(bytesOf(name), path, status);
    if (entry !== null && hasLinks) this.#linked.set(key, { copy, entry });
    return entry;
  }

  async #copyLeaf(name: Buffer, path: RawPath, seen: Stats): Promise<MirrorEntry | null> {
    const copy = bytesOf(this.#to + path);
    using source = pinSync(name);
    if (source?.status.ino !== seen.ino || (source.status.mode ^ seen.mode) & constants.S_IFMT) return null;
    const present = statusOf(copy);
    if (present !== undefined && this.#mayStayLinked(name, source, copy, present))
      return this.#finish(name, source.status, path);
    // Writing into a file with several names would change the others too.
    if (present !== undefined && !(seen.isFile() && present.isFile() && present.nlink === 1)) await this.#remove(copy);
    if (seen.isFile()) {
      using files = new DisposableStack();
      const from = files.adopt(openSync(source.path, 'r'), closeSync);
      const to = files.adopt(
        openSync(copy, constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW, 0o600),
        closeSync,
      );
      copyBlocks(from, to, this.#orders);
    } else if (seen.isSymbolicLink()) {
      const aim = aimOf(name);
      if (aim === null) return null;
      symlinkSync(aim, copy);
    } else if (!makeFifo(copy)) {
      this.#note(path, `${MARKS.leftOut}: no named pipe can be made here`);
      return null;
    }
    return this.#finish(name, source.status, path);
  }

  /** Whether a file that `linkTree` shares still equals its original. A new copy of it would take room. */
  #mayStayLinked(name: Buffer, source: SyncPinned, copy: Buffer, present: Stats): boolean {
    if (!this.#orders.mayBeLinked || !present.isFile() || present.nlink === 1) return false;
    // Two names of the copy may share an inode although their originals no longer do.
    if (this.#stillLinked.has(present.ino)) return false;
    if (!looksAlike(present, source.status)) return false;
    if (!isDeepStrictEqual(metadataOf(name, source.status), metadataOf(copy, present))) return false;
    using files = new DisposableStack();
    const open = (file: string | Buffer): number => files.adopt(openSync(file, 'r'), closeSync);
    if (!hasSameBytes(open(source.path), open(copy))) return false;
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
    const status = statusOf(copy);
    if (status?.isDirectory() === true) await removeTree(copy);
    else if (status !== undefined) unlinkSync(copy);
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
