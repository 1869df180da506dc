// The part of a mirror's pass that keeps the links of one directory current. That directory is the working directory.

import { lstatSync, mkdirSync, readdirSync, type Stats, unlinkSync } from 'node:fs';
import { dirname } from 'node:path';
import { isErrno } from '@idunn/kernel/trees';
import type { BlockWatch } from '../blocks.ts';
import { removeEntry, statusOf } from '../entries.ts';
import { type MirrorEntry, SETTLED_AFTER_MS } from '../mirror-index.ts';
import { bytesOf, PATH_LIMIT_BYTES, type RawPath, rawPath } from '../names.ts';
import { factsIn, factsOf, fileOf, hasOtherContent, linkFile, listOf } from './linked-file.ts';
import { Linkable, type LinkRules } from './rules.ts';

/** A file that changes after such a pause is being edited. Before that, it may be an upload that arrives in pieces. */
const EDITED_AFTER_MS = 600_000;
/** A file that was copied because it changed is linked once it has not changed for this long. */
const QUIET_AFTER_MS = 86_400_000;

export interface LinkOrders {
  readonly rules: LinkRules;
  readonly isClone: boolean;
  /** The inodes that a process has open for writing. */
  readonly open: ReadonlySet<number>;
  /**
   * Whether the pass looks at each linked file. Otherwise it trusts a directory whose names are unchanged, and so
   * misses a write in place, which a hard link has anyway, but a clone lacks.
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
    const [{ isClone, looksAtEach, open }, { mapped }] = [this.#orders, this.#pass];
    if (this.#withCopied.has(path) && this.#pass.checksCopy) return false;
    const words = looksAtEach ? list.split('/') : [];
    for (let at = 1; at < words.length; at += 2) {
      this.#pass.onChunk(0, 0);
      const status = statusOf(bytesOf(`${directory}/${words[at - 1]}`));
      if (status === undefined || open.has(status.ino) || mapped.has(status.ino)) return false;
      if (words[at] !== (isClone ? `${factsOf(status)} ${status.ctimeMs}` : factsOf(status))) return false;
    }
    return true;
  }

  /** Sorts a directory's entries, and changes nothing. Without `isLinked`, it has no files to link. */
  sort(path: RawPath, names: readonly RawPath[], last: MirrorEntry | undefined, isLinked: boolean): SortedEntries {
    const [known, wanted, others] = [factsIn(last?.linked?.list), new Map<RawPath, string>(), [] as RawPath[]];
    let isSettled = true;
    for (const name of names) {
      if (isLinked) this.#pass.onChunk(0, 0);
      const status = isLinked ? statusOf(bytesOf(name)) : undefined;
      const wasCopied = last?.linked !== undefined && last.children?.has(name) === true;
      if (status === undefined || !this.#isToLink(path, name, status, known.get(name), wasCopied)) others.push(name);
      else {
        // A program may have opened the file since `open` was read. The next pass must then look at it again.
        const isNew = Math.abs(status.mtimeMs - this.#pass.beganMs) < SETTLED_AFTER_MS || this.#isWritten(status);
        isSettled &&= !isNew;
        // A clone's original keeps its ctime, which shows every change. So a clone is made anew unless that is old.
        wanted.set(name, factsOf(status) + (this.#orders.isClone ? ` ${isNew ? '' : status.ctimeMs}` : ''));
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
    let bytes = 0;
    for (const [name, facts] of wanted) {
      const isCurrent = known.get(name) === facts && !facts.endsWith(' ') && present.has(name);
      if (isCurrent || (await this.#link(`${path}/${name}`, bytesOf(name), fileOf(facts).inode)))
        bytes += Number(facts.split(' ', 2)[1]);
      else if (wanted.delete(name)) others.push(name);
    }
    if (this.changes > changesBefore) this.#pass.onWritten?.(path);
    return { list: listOf(wanted), files: wanted.size, bytes, isSettled };
  }

  #isWritten({ mtimeMs, ctimeMs }: Stats): boolean {
    // An mtime far in the future is no sign of a write, because a write would also set the ctime to it.
    return mtimeMs > this.#pass.beganMs && Math.abs(mtimeMs - ctimeMs) < SETTLED_AFTER_MS;
  }

  #isToLink(above: RawPath, name: RawPath, status: Stats, facts: string | undefined, wasCopied: boolean): boolean {
    const [path, { isClone, open }, { beganMs, mapped }] = [`${above}/${name}`, this.#orders, this.#pass];
    if (!status.isFile() || path.length > PATH_LIMIT_BYTES) return false;
    const isInUse = open.has(status.ino) || mapped.has(status.ino);
    if (facts?.startsWith(`${status.ino} `) === true) {
      const isSame = facts.startsWith(`${status.ino} ${status.size} ${Math.floor(status.mtimeMs)} `);
      if (isSame) return !isInUse && !this.linkable.isCopied(path);
      const before = fileOf(facts);
      const isEdit = hasOtherContent(before, status) && Math.abs(status.mtimeMs - before.mtimeMs) > EDITED_AFTER_MS;
      if (isEdit && !isClone) this.edited.push(path);
      return false;
    }
    if (isInUse || (wasCopied && status.mtimeMs > beganMs - QUIET_AFTER_MS)) return false;
    // Clones of a file's several names would be several files.
    return !(isClone && status.nlink > 1) && this.linkable.isFile({ path, file: bytesOf(name), status });
  }

  async #link(path: RawPath, original: Buffer, inode: number): Promise<boolean> {
    const [{ isClone }, place] = [this.#orders, bytesOf(this.#to + path)];
    this.changes += 1;
    this.#pass.onChunk(0, 1);
    const present = statusOf(place);
    if (!isClone && present?.ino === inode) return true;
    if (present !== undefined) await this.#remove(place);
    if (!linkFile(original, place, isClone)) return false;
    if (isClone) this.#pass.onWritten?.(path);
    // A program may have put something else in the file's place meanwhile.
    const linked = lstatSync(place);
    if (isClone || (linked.ino === inode && linked.isFile())) return true;
    unlinkSync(place);
    return false;
  }

  async #remove(place: Buffer): Promise<void> {
    this.changes += 1;
    await removeEntry(place);
  }
}

function namesIn(directory: RawPath): readonly RawPath[] {
  try {
    return readdirSync(bytesOf(directory), 'latin1');
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR')) return [];
    throw error;
  }
}
