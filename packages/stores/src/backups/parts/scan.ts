import { isUtf8 } from 'node:buffer';
import { lstatSync, readdirSync, type Stats, statfsSync } from 'node:fs';
import type { StateContract } from '@idunn/config';
import { isErrno } from '@idunn/kernel';
import { pinSync, type SyncPinned } from '@idunn/kernel/ownership';
import { pinDirectory, SIDE_FILE } from '@idunn/kernel/state-files';
import { type FileSystem, hasFileSystem } from '@idunn/kernel/trees';
import { ownersInside, RANGE_IDS } from '@idunn/system/user/id-range';
import type { IdRange } from '@idunn/system/user/setpriv';
import { outermost } from '../../copy/stores.ts';
import { ENTRIES_LIMIT, type NameListing } from '../../copy/walk.ts';
import type { Stamp } from './shared.ts';

/**
 * The file systems on which every write moves a file's ctime, by this machine's clock. A network or FUSE mount may
 * report old times, and tmpfs misses writes through mapped memory.
 */
const TRUSTED: readonly FileSystem[] = ['ext4', 'xfs', 'btrfs', 'zfs', 'f2fs', 'bcachefs', 'overlay'];
const SPECIAL_BITS = 0o7000;

export type ScannedState = Pick<StateContract, 'root' | 'stores'> & { readonly range?: IdRange | undefined };

export interface Visitor {
  /** An entry that a part may hold. `name` leads to it until the call returns. */
  plain(path: string, stamp: Stamp, name: string): void;
  /** An entry that each backup copies itself, with all below it, because the copy must check it or report on it. */
  other(path: string): void;
}

/**
 * Returns the function that takes a file's fingerprint from its metadata. If the backup keeps owners, the fingerprint
 * has them above the mode's sixteen bits, so that a file with a new owner is packed again.
 */
export function stampsOf({ range }: ScannedState): (status: Stats) => Stamp {
  const inside = range && ownersInside(range.user);
  return (status) => {
    const { uid = 0, gid = 0 } = inside?.(status) ?? {};
    const mode = (uid * RANGE_IDS + gid) * 2 ** 16 + status.mode;
    return status.isDirectory()
      ? [mode, 0, Math.round(status.mtimeMs), 0, 0]
      : [mode, status.size, Math.round(status.mtimeMs), status.ino, status.ctimeMs];
  };
}

/** Whether two entries would be restored alike, if their bytes are equal. */
export const looksAlike = (a: Stamp, b: Stamp): boolean => a[0] === b[0] && a[1] === b[1] && a[2] === b[2];

export const isSame = (a: Stamp, b: Stamp): boolean => looksAlike(a, b) && a[3] === b[3] && a[4] === b[4];

export const isDirectory = ([mode]: Stamp): boolean => (mode & 0o170_000) === 0o040_000;

/**
 * Visits the file stores with one `lstat` for each file, parents first, and follows no link. It changes the working
 * directory, because a short path is much quicker to resolve than one through `/proc`.
 */
export function scan(state: ScannedState, visitor: Visitor): void {
  const { root, stores } = state;
  const stampOf = stampsOf(state);
  const declared = new Set(stores.map(({ path }) => path));
  let entries = 0;
  const below = (directory: SyncPinned, above: string, names: readonly string[]): void => {
    entries += names.length;
    if (entries > ENTRIES_LIMIT) throw new Error(`${root} has more than ${ENTRIES_LIMIT} entries in one store`);
    const databases = new Set(names.filter((name) => SIDE_FILE.test(name)).map((name) => name.replace(SIDE_FILE, '')));
    const directories: string[] = [];
    // An empty directory is backed up even if it cannot be entered.
    if (names.length > 0) process.chdir(directory.path);
    for (const name of names) {
      const path = `${above}/${name}`;
      const status = lstatSync(name, { throwIfNoEntry: false });
      if (status === undefined) continue;
      if (status.isDirectory()) directories.push(name);
      else if (!isPlain(status, directory) || declared.has(path)) visitor.other(path);
      else if (databases.size > 0 && (databases.has(name) || SIDE_FILE.test(name))) visitor.other(path);
      else visitor.plain(path, stampOf(status), name);
    }
    for (const name of directories) {
      using inner = pinSync(`${directory.path}/${name}`);
      if (inner === null) continue;
      const path = `${above}/${name}`;
      const itsNames = inner.status.dev === directory.status.dev ? namesOf(inner) : null;
      if (itsNames === null) visitor.other(path);
      else {
        visitor.plain(path, stampOf(inner.status), inner.path);
        below(inner, path, itsNames);
      }
    }
  };
  for (const { path } of fileStores(stores)) {
    using top = pinDirectory(root, path);
    if (top === null) continue;
    const names = hasFileSystem(statfsSync(top.path), TRUSTED) ? namesOf(top) : null;
    entries = 0;
    if (names === null) visitor.other(path);
    else below(top, path, names);
  }
}

export const fileStores = (stores: ScannedState['stores']): ScannedState['stores'] =>
  outermost(stores).filter(({ kind }) => kind === 'files');

const isPlain = (status: Stats, directory: SyncPinned): boolean =>
  status.isFile() && status.nlink === 1 && (status.mode & SPECIAL_BITS) === 0 && status.dev === directory.status.dev;

/**
 * Lists a directory. Returns `null` if it cannot be read, or has a name that is not UTF-8. The copy then reports that.
 */
function namesOf({ path }: SyncPinned): readonly string[] | null {
  try {
    const names = readdirSync(path);
    const isOdd = names.some((name) => name.includes('\uFFFD')) && !readdirSync(path, 'buffer').every(isUtf8);
    return isOdd ? null : names;
  } catch (error) {
    if (isErrno(error, 'EACCES', 'ENOENT', 'ENOTDIR')) return null;
    throw error;
  }
}

/** Collects the entries for a copy, with the directories that lead to them. */
export class ChosenEntries {
  readonly #directories: Map<string, string[]>;

  constructor(stores: ScannedState['stores']) {
    this.#directories = new Map(fileStores(stores).map(({ path }) => [path, []]));
  }

  get listing(): NameListing {
    return [...this.#directories];
  }

  hasDirectory(path: string): boolean {
    return this.#directories.has(path);
  }

  /** Adds the entry without what lies below it. */
  add(path: string, stamp: Stamp): void {
    if (isDirectory(stamp)) this.#namesIn(path);
    else this.addWhole(path);
  }

  addWhole(path: string): void {
    // Only a store is listed before it is added.
    if (this.#directories.delete(path)) return;
    const slash = path.lastIndexOf('/');
    this.#namesIn(path.slice(0, slash)).push(path.slice(slash + 1));
  }

  #namesIn(directory: string): string[] {
    const names = this.#directories.get(directory) ?? [];
    if (!this.#directories.has(directory)) this.addWhole(directory);
    this.#directories.set(directory, names);
    return names;
  }
}
