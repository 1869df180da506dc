import { closeSync, lstatSync, openSync, readlinkSync, readSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { pinSync, type SyncPinned } from '../ownership/pin.ts';
import { resultCodeOf } from '../store/sqlite/faults.ts';
import { ON_WINDOWS } from '../system/platform.ts';

/** The first bytes of a rollback journal. A journal that names a super-journal also ends with them. */
export const JOURNAL_MAGIC = Buffer.from('d9d505f920a163d7', 'hex');

/**
 * Pins a directory below a state root without following symbolic links; `null` if it is missing. `make` is called for
 * each missing component.
 */
export function pinDirectory(
  root: string,
  path: string,
  make?: (name: string) => SyncPinned | null,
): SyncPinned | null {
  let directory = pinSync(`${root}/.`);
  for (const name of path.split('/').filter((segment) => segment !== '.')) {
    using above = directory;
    if (above === null) return null;
    directory = pinSync(`${above.path}/${name}`) ?? make?.(`${above.path}/${name}`) ?? null;
    if (directory?.status.isDirectory() === false) {
      directory[Symbol.dispose]();
      throw new Error(`${join(root, path)} is reached through a link, or is not a directory`);
    }
  }
  return directory;
}

export const isThere = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) !== undefined;

/** Pins a plain file; `null` when it is not there. */
export function pinFile(name: string): SyncPinned | null {
  const file = pinSync(name);
  if (file === null || file.status.isFile()) return file;
  using other = file;
  throw new Error(`${placeOf(other)} is not a regular file`);
}

const placeOf = ({ path }: SyncPinned): string => (ON_WINDOWS ? resolve(path) : readlinkSync(path));

/** The endings of the files that SQLite keeps beside a database. */
export const SIDE_FILES = ['-wal', '-shm', '-journal'] as const;
export const SIDE_FILE = /-(?:wal|shm|journal)$/;

/**
 * Opens a database in a pinned directory. SQLite takes no descriptor and resolves links itself, so the opened path is
 * compared with the pinned one before any page is read.
 */
export function openDatabase(name: string, timeoutMs: number): DatabaseSync {
  using file = pinFile(name);
  if (file === null) throw Object.assign(new Error(`${name} is not there`), { code: 'ENOENT' });
  const path = placeOf(file);
  for (const side of SIDE_FILES) {
    using beside = pinFile(`${name}${side}`);
    // Refuse hard links: as root, SQLite changes the owner of side files to the database's.
    if (beside !== null && beside.status.nlink > 1) throw new Error(`${path}${side} has ${beside.status.nlink} links`);
    if (beside !== null && side === '-journal' && namesSuperJournal(beside))
      throw new Error(`${path}${side} names another file`);
  }
  const url = pathToFileURL(path);
  url.searchParams.set('mode', 'rw');
  const database = new DatabaseSync(url, { timeout: timeoutMs });
  if (database.location() === path) return database;
  database.close();
  throw new Error(`${path} was replaced while it was opened`);
}

/**
 * Whether a journal names a super-journal. That is unsafe, because SQLite would delete the named file, wherever it is.
 */
function namesSuperJournal({ path, status }: SyncPinned): boolean {
  const end = Buffer.alloc(JOURNAL_MAGIC.length);
  const descriptor = openSync(path, 'r');
  try {
    readSync(descriptor, end, 0, end.length, Math.max(0, status.size - end.length));
    return end.equals(JOURNAL_MAGIC);
  } finally {
    closeSync(descriptor);
  }
}

/** Whether the error is SQLITE_BUSY (5) or SQLITE_LOCKED (6), including their extended codes. */
export function isBusy(error: unknown): boolean {
  const code = resultCodeOf(error);
  return code === 5 || code === 6;
}
