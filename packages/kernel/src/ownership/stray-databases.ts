import { constants } from 'node:fs';
import { lstat, readdir, readlink, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { DATABASE_NAME, hasSqliteHeader } from './sqlite-header.ts';

/** Where to look for a program's databases. All paths are as the program sees them. */
export interface DatabaseSearch {
  readonly stores: readonly string[];
  /** Directories in which only the program writes. They are searched to any depth. */
  readonly own: readonly string[];
  /**
   * Directories in which others write too. The search skips their subdirectories, and counts only new files of the
   * program's user.
   */
  readonly shared: readonly string[];
  readonly uid: number;
}

interface Program {
  readonly pids: readonly number[];
  /** The program's start time, comparable with file timestamps. */
  readonly sinceMs: number;
  /** The path of the program's `/`, if its mounts differ from the caller's. */
  readonly root?: string;
}

const ENTRIES_LIMIT = 20_000;
const FOUND_LIMIT = 5;

/** Ignores errors: files come and go while the program runs, and we may not read some of them. */
const orNull = <T>(read: Promise<T>): Promise<T | null> => read.catch(() => null);

/**
 * Finds SQLite files outside the stores that a program has created or has open for writing. If `signal` aborts, returns
 * those found so far.
 */
export async function strayDatabases(
  search: DatabaseSearch,
  program: Program,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  const { root = '' } = program;
  const inStores = new Set(await Promise.all(search.stores.map((store) => identityOf(root + store))));
  inStores.delete(null);
  // Whether the path lies in a store. It compares inodes, because a store may be mounted at a second path.
  const isStored = async (path: string): Promise<boolean> =>
    inStores.has(await identityOf(root + path)) || (dirname(path) !== path && isStored(dirname(path)));
  const found = new Map<string | null, string>();
  for await (const file of candidates(search, program, isStored)) {
    if (signal?.aborted === true) break;
    if (basename(file).startsWith('.idunn') || !(await isDatabase(root + file)) || (await isStored(file))) continue;
    found.set(await identityOf(root + file), file);
  }
  return [...found.values()].toSorted().slice(0, FOUND_LIMIT);
}

/** Finds the SQLite files among the first `limit` files below a directory. The upper levels come first. */
export async function databasesBelow(directory: string, limit: number): Promise<readonly string[]> {
  const found: string[] = [];
  let files = 0;
  for await (const file of filesBelow('', directory, () => Promise.resolve(false))) {
    if (++files > limit) break;
    if (await hasSqliteHeader(file)) found.push(file);
  }
  return found;
}

/** Yields the files that may be databases. The likeliest come first, because the search may be cut short. */
async function* candidates(
  { own, shared, uid }: DatabaseSearch,
  { pids, sinceMs, root = '' }: Program,
  isStored: (path: string) => Promise<boolean>,
): AsyncGenerator<string> {
  for (const pid of pids) yield* openForWriting(pid);
  for (const directory of own) yield* filesBelow(root, directory, isStored);
  for (const directory of shared) {
    for await (const file of filesBelow(root, directory, () => Promise.resolve(true))) {
      const stats = await orNull(lstat(root + file));
      if (stats?.uid === uid && stats.birthtimeMs >= sinceMs) yield file;
    }
  }
}

async function identityOf(path: string): Promise<string | null> {
  const stats = await orNull(stat(path, { bigint: true }));
  return stats && `${stats.dev}:${stats.ino}`;
}

/** Yields the files that a process has open for writing, which the mode of each descriptor's link shows. */
async function* openForWriting(pid: number): AsyncGenerator<string> {
  for (const descriptor of (await orNull(readdir(`/proc/${pid}/fd`))) ?? []) {
    const link = `/proc/${pid}/fd/${descriptor}`;
    const [stats, path] = await Promise.all([orNull(lstat(link)), orNull(readlink(link))]);
    if (((stats?.mode ?? 0) & constants.S_IWUSR) !== 0 && path?.startsWith('/') === true) yield path;
  }
}

async function* filesBelow(
  root: string,
  top: string,
  skips: (directory: string) => Promise<boolean>,
): AsyncGenerator<string> {
  const directories = [top];
  let entries = 0;
  for (const directory of directories) {
    for (const entry of (await orNull(readdir(root + directory, { withFileTypes: true }))) ?? []) {
      if (++entries > ENTRIES_LIMIT) return;
      const path = join(directory, entry.name);
      if (entry.isFile()) yield path;
      else if (entry.isDirectory() && !(await skips(path))) directories.push(path);
    }
  }
}

async function isDatabase(path: string): Promise<boolean> {
  const stats = await orNull(lstat(path));
  if (stats?.isFile() !== true) return false;
  // SQLite writes its header only with the first table, so an empty file is judged by its name.
  if (stats.size === 0) return DATABASE_NAME.test(path);
  return hasSqliteHeader(path);
}
