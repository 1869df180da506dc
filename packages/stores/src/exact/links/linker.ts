// The part of a mirror's pass that keeps the links of one directory current. That directory is the working directory.

import { lstatSync, mkdirSync, readdirSync, type Stats, unlinkSync } from 'node:fs';
import { dirname } from 'node:path';
import { isErrno, type SyncPinned } from '@idunn/kernel/trees';
import type { BlockWatch } from '../blocks.ts';
import { removeEntry, statusOf } from '../entries.ts';
import { type MirrorEntry, SETTLED_AFTER_MS } from '../mirror-index.ts';
import { bytesOf, PATH_LIMIT_BYTES, type RawPath, rawPath } from '../names.ts';
import { nameIn, pinDirectoryBelow } from '../walk.ts';
import {
  factsIn,
  factsOf,
  factsOfOriginal,
  fileOf,
  hasOtherContent,
  isOfCopies,
  linkFile,
  listOf,
} from './linked-file.ts';
import { copyFile, isCopyOf, isSameFile, looksCopied } from './own-file.ts';
import { isInFolders, Linkable, type LinkRules } from './rules.ts';

/** A file that changes after such a pause is being edited. Before that, it may be an upload that arrives in pieces. */
const EDITED_AFTER_MS = 600_000;
/** A file that was copied because it changed is linked once it has not changed for this long. */
const QUIET_AFTER_MS = 86_400_000;

export interface LinkOrders {
  readonly rules: LinkRules;
  readonly isClone: boolean;
  /** The folders of which no copy fits. Their files get hard links, and all others get copies or clones. */
  readonly hardLinked: readonly RawPath[];
  /** Other copies of the same data on this disk. A file that one of them has already is not copied again. */
  readonly otherCopies?: readonly string[];
  /** The inodes that a process has open for writing. */
  readonly open: ReadonlySet<number>;
  /**
   * Whether the pass looks at each linked file. Otherwise it trusts a directory whose names are unchanged, and so
   * misses a write in place, which a hard link has anyway, but a copy lacks.
   */
  readonly looksAtEach: boolean;
  /** A directory for the links, if they must not lie in the copy. */
  readonly apartIn?: string | undefined;
}

interface PassFacts extends BlockWatch {
  readonly from: string;
  readonly to: string;
  readonly beganMs: number;
  readonly mapped: ReadonlySet<number>;
  readonly checksCopy: boolean;
  readonly onWritten?: (path: RawPath) => void;
}

/** The entries of a directory, sorted into those to link and the others. */
export interface SortedEntries {
  readonly path: RawPath;
  readonly others: RawPath[];
  /** The present facts of the files to link, and the recorded ones of those that were linked. */
  readonly wanted: Map<RawPath, string>;
  readonly known: ReadonlyMap<RawPath, string>;
  readonly isSettled: boolean;
}

export class Linker {
  changes = 0;
  /** The hard-linked files that were edited in place. Every earlier copy has lost their old content. */
  readonly edited: RawPath[] = [];
  readonly linkable: Linkable;
  readonly isApart: boolean;
  readonly #orders: LinkOrders;
  readonly #pass: PassFacts;
  readonly #to: RawPath;
  /** The directories in which the rules name something to copy. */
  readonly #withCopied: ReadonlySet<RawPath>;
  /** The copy of each file with several names that this pass has seen, by the facts of that file. */
  readonly #copies = new Map<string, Buffer>();

  constructor(orders: LinkOrders, pass: PassFacts) {
    this.#orders = orders;
    this.#pass = pass;
    this.#to = rawPath(orders.apartIn ?? pass.to);
    this.linkable = new Linkable(orders.rules, pass.from);
    this.#withCopied = new Set(orders.rules.copied.map((path) => dirname(path)));
    this.isApart = orders.apartIn !== undefined;
  }

  /**
   * Whether the linked files of an unchanged directory are as the index has them. `directory` leads there from the
   * working directory. This runs in a freeze, so it does as little as it can for each file.
   */
  areCurrent(path: RawPath, directory: RawPath, list: string): boolean {
    const [{ looksAtEach, open }, { mapped, checksCopy }] = [this.#orders, this.#pass];
    const areCopies = this.#areCopies(path);
    if ((this.#withCopied.has(path) && checksCopy) || (list !== '' && isOfCopies(list) !== areCopies)) return false;
    const words = looksAtEach ? list.split('/') : [];
    for (let at = 1; at < words.length; at += 2) {
      this.#pass.onChunk(0, 0);
      const status = statusOf(bytesOf(`${directory}/${words[at - 1]}`));
      if (status === undefined || open.has(status.ino) || mapped.has(status.ino)) return false;
      if (words[at] !== (areCopies ? factsOfOriginal(status) : factsOf(status))) return false;
      if (areCopies && checksCopy && !looksCopied(status, statusOf(bytesOf(`${this.#to}${path}/${words[at - 1]}`))))
        return false;
    }
    return true;
  }

  /** Sorts a directory's entries, and changes nothing. Without `isLinked`, it has no files to link. */
  sort(path: RawPath, names: readonly RawPath[], last: MirrorEntry | undefined, isLinked: boolean): SortedEntries {
    const [known, wanted, others] = [factsIn(last?.linked?.list), new Map<RawPath, string>(), [] as RawPath[]];
    const areCopies = this.#areCopies(path);
    let isSettled = true;
    for (const name of names) {
      if (isLinked) this.#pass.onChunk(0, 0);
      const status = isLinked ? statusOf(bytesOf(name)) : undefined;
      const wasCopied = last?.linked !== undefined && last.children?.has(name) === true;
      if (status === undefined || !this.#isToLink(path, name, status, known.get(name), wasCopied)) others.push(name);
      else {
        isSettled &&= !this.#isNew(status);
        wanted.set(name, areCopies ? this.#factsForCopy(status) : factsOf(status));
      }
    }
    return { path, others, wanted, known, isSettled };
  }

  /** Makes and deletes links. A file that cannot be linked moves from `wanted` to `others`. */
  async update({ path, others, wanted, known, isSettled }: SortedEntries): Promise<NonNullable<MirrorEntry['linked']>> {
    const [directory, changesBefore] = [this.#to + path, this.changes];
    const placeOf = (name: RawPath): Buffer => bytesOf(`${directory}/${name}`);
    const listsLinks = this.isApart || (this.#pass.checksCopy && wanted.size > 0);
    const present = new Set(listsLinks ? namesIn(directory) : known.keys());
    const mayBeDirectory = new Set(this.isApart ? others : []);
    for (const name of this.isApart ? present : known.keys()) {
      if (wanted.has(name) || (mayBeDirectory.has(name) && statusOf(placeOf(name))?.isDirectory() === true)) continue;
      await this.#remove(placeOf(name));
    }

    if (this.isApart && wanted.size > 0) mkdirSync(bytesOf(directory), { recursive: true, mode: 0o700 });
    using pins = new DisposableStack();
    const areCopies = this.#areCopies(path);
    const otherCopies = areCopies && wanted.size > 0 ? (this.#orders.otherCopies ?? []) : [];
    const sources = otherCopies.flatMap((data) => pins.use(pinDirectoryBelow(data, path)) ?? []);
    let bytes = 0;
    for (const [name, facts] of wanted) {
      const isKnown = known.get(name) === facts && !facts.endsWith(' ') && present.has(name);
      const mayDiffer = areCopies && this.#pass.checksCopy && !isAsRecorded(placeOf(name), facts);
      let made: string | null = facts;
      if (areCopies && (!isKnown || mayDiffer)) made = await this.#copy(path, name, sources);
      else if (!isKnown && !(await this.#link(`${path}/${name}`, bytesOf(name), fileOf(facts).inode))) made = null;
      if (made === null) {
        wanted.delete(name);
        others.push(name);
      } else {
        wanted.set(name, made);
        bytes += Number(made.split(' ', 2)[1]);
      }
    }
    if (this.changes > changesBefore) this.#pass.onWritten?.(path);
    return { list: listOf(wanted), files: wanted.size, bytes, isSettled };
  }

  #areCopies(path: RawPath): boolean {
    return !isInFolders(this.#orders.hardLinked, path);
  }

  /** The facts lack the ctime while the file may change without moving it. The next pass then compares the bytes. */
  #factsForCopy(status: Stats): string {
    return this.#isNew(status) ? `${factsOf(status)} ` : factsOfOriginal(status);
  }

  /** A program may have opened such a file since `open` was read, so the next pass must look at it again. */
  #isNew({ mtimeMs, ctimeMs }: Stats): boolean {
    if (Math.abs(mtimeMs - this.#pass.beganMs) < SETTLED_AFTER_MS) return true;
    // An mtime far in the future is no sign of a write, because a write would also set the ctime to it.
    return mtimeMs > this.#pass.beganMs && Math.abs(mtimeMs - ctimeMs) < SETTLED_AFTER_MS;
  }

  #isToLink(above: RawPath, name: RawPath, status: Stats, facts: string | undefined, wasCopied: boolean): boolean {
    const [path, { open }, { beganMs, mapped }] = [`${above}/${name}`, this.#orders, this.#pass];
    if (!status.isFile() || path.length > PATH_LIMIT_BYTES) return false;
    const isInUse = open.has(status.ino) || mapped.has(status.ino);
    if (facts?.startsWith(`${status.ino} `) === true) {
      const isSame = facts.startsWith(`${status.ino} ${status.size} ${Math.floor(status.mtimeMs)} `);
      if (isSame) return !isInUse && !this.linkable.isCopied(path);
      const before = fileOf(facts);
      const isEdit = hasOtherContent(before, status) && Math.abs(status.mtimeMs - before.mtimeMs) > EDITED_AFTER_MS;
      if (isEdit && !this.#areCopies(above)) this.edited.push(path);
      return false;
    }
    if (isInUse || (wasCopied && status.mtimeMs > beganMs - QUIET_AFTER_MS)) return false;
    return this.linkable.isFile({ path, file: bytesOf(name), status });
  }

  async #link(path: RawPath, original: Buffer, inode: number): Promise<boolean> {
    const place = bytesOf(this.#to + path);
    this.changes += 1;
    this.#pass.onChunk(0, 1);
    const present = statusOf(place);
    if (present?.ino === inode) return true;
    if (present !== undefined) await this.#remove(place);
    if (!linkFile(original, place, false)) return false;
    // A program may have put something else in the file's place meanwhile.
    const linked = lstatSync(place);
    if (linked.ino === inode && linked.isFile()) return true;
    unlinkSync(place);
    return false;
  }

  /**
   * Gives the copy a file that equals the original, and returns the original's facts. `sources` are the same directory
   * in other copies. Returns `null` if the original has gone.
   */
  async #copy(above: RawPath, name: RawPath, sources: readonly SyncPinned[]): Promise<string | null> {
    const [original, place] = [bytesOf(name), bytesOf(`${this.#to}${above}/${name}`)];
    this.changes += 1;
    this.#pass.onChunk(0, 1);
    const replaced = statusOf(place);
    // Deleting a hard link moves the original's ctime, so that comes before the facts are read.
    if (replaced !== undefined && isSameFile(statusOf(original), replaced)) unlinkSync(place);
    const status = statusOf(original);
    if (status?.isFile() !== true) return this.#remove(place).then(() => null);

    const [facts, key] = [this.#factsForCopy(status), factsOfOriginal(status)];
    // A rehearsal can do without a write that has kept the size and the time. A backup cannot.
    const isEqual = (copy: Buffer): boolean =>
      looksCopied(status, statusOf(copy)) && (this.isApart || (!this.#orders.isClone && isCopyOf(original, copy)));
    const equal = this.#copies.get(key) ?? [place, ...sources.map((source) => nameIn(source, name))].find(isEqual);
    if (equal !== place) {
      await this.#remove(place);
      // Another pass may replace a file of the other copy at any time.
      const isShared = equal !== undefined && linkFile(equal, place, false) && looksCopied(status, statusOf(place));
      if (!isShared) await this.#remove(place);
      if (!isShared && !copyFile(original, place, { watch: this.#pass, replaced })) return null;
    }
    if (status.nlink > 1) this.#copies.set(key, place);
    this.#pass.onWritten?.(`${above}/${name}`);
    return facts;
  }

  async #remove(place: Buffer): Promise<void> {
    this.changes += 1;
    await removeEntry(place);
  }
}

/** Whether a copy is still there, with the size and the time that its original had. */
function isAsRecorded(copy: Buffer, facts: string): boolean {
  const status = statusOf(copy);
  return status?.isFile() === true && !hasOtherContent(fileOf(facts), status);
}

function namesIn(directory: RawPath): readonly RawPath[] {
  try {
    return readdirSync(bytesOf(directory), 'latin1');
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR')) return [];
    throw error;
  }
}
