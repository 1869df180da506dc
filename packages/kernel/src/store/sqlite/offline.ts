// This module works on a store's files from a process that is not the store's daemon.
import { existsSync, linkSync, renameSync } from 'node:fs';
import { dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { holdLock } from '../../system/process-lock.ts';
import { StoreFault } from '../port.ts';
import { openFault } from './faults.ts';
import { createPrivateFile, sync } from './files.ts';
import { keepCopy } from './schema.ts';

const BUSY_TIMEOUT_MS = 2_000;

/** `null` if there is no store. */
export const formatOf = (file: string): number | null =>
  existsSync(file)
    ? read(file, (database) => Number(database.prepare('PRAGMA user_version').get()?.['user_version']))
    : null;

/** The distinct subjects and kinds of the history entries that a store has and one of its copies lacks. */
export function entriesBeyond(
  file: string,
  copy: string,
): readonly { readonly subject: string; readonly kind: string }[] {
  const last = read(copy, (database) => Number(database.prepare('SELECT sequence FROM head').get()?.['sequence']));
  const since = "SELECT DISTINCT subject, entry ->> 'kind' AS kind FROM history WHERE sequence > ? ORDER BY 1, 2";
  const rows = read(file, (database) => database.prepare(since).all(last));
  return rows.map((row) => ({ subject: String(row['subject']), kind: String(row['kind']) }));
}

/** Locks every daemon out of the store until the result is disposed. Throws `StoreFault` `store-locked`. */
export function lockStore(file: string): Disposable {
  createPrivateFile(`${file}.lock`);
  const lock = holdLock(`${file}.lock`);
  if (lock.kind === 'failed') throw new StoreFault('store-unreadable', `${file} cannot be locked: ${lock.because}.`);
  if (lock.kind === 'elsewhere') throw new StoreFault('store-locked', `A daemon uses the record store ${file}.`);
  return { [Symbol.dispose]: () => lock.release() };
}

/** Writes a verified copy of a store that no daemon is using, replacing any earlier copy. */
export function saveCopy(file: string, copy: string): void {
  const format = formatOf(file);
  if (format === null) return;
  using held = new DisposableStack();
  held.use(lockStore(file));
  using database = new DatabaseSync(file, { timeout: BUSY_TIMEOUT_MS });
  keepCopy(database, copy, format);
}

/**
 * Replaces a store with a copy, and returns the path where the old store is kept. Returns `null` if the copy does not
 * exist. It uses a single rename, so a crash leaves one store or the other.
 */
export function returnToCopy(file: string, copy: string): string | null {
  if (formatOf(copy) === null) return null;
  using held = new DisposableStack();
  held.use(lockStore(file));
  const aside = freeName(`${file}.left`);
  // Remove the store's WAL first, or SQLite would apply it to the copy.
  const database = new DatabaseSync(file, { timeout: BUSY_TIMEOUT_MS });
  try {
    database.exec('PRAGMA journal_mode = DELETE');
  } finally {
    database.close();
  }
  linkSync(file, aside);
  renameSync(copy, file);
  sync(dirname(file));
  return aside;
}

/** Undoes `returnToCopy`: restores the store from `aside`, and turns its replacement back into the copy. */
export function undoReturn(file: string, copy: string, aside: string): void {
  const older = returnToCopy(file, aside);
  if (older === null) throw new StoreFault('store-unreadable', `${aside} is gone.`);
  renameSync(older, copy);
}

function freeName(name: string): string {
  for (let count = 1; ; count++) {
    const free = count === 1 ? name : `${name}.${count}`;
    if (!existsSync(free)) return free;
  }
}

function read<T>(file: string, query: (database: DatabaseSync) => T): T {
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(file, { readOnly: true, timeout: BUSY_TIMEOUT_MS });
    return query(database);
  } catch (cause) {
    throw openFault(cause);
  } finally {
    database?.close();
  }
}
