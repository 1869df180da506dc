import {
  chmodSync,
  constants,
  copyFileSync,
  lstatSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { systemTimers } from '@idunn/kernel';
import { beside, pinSource, type SourceFile } from './source-file.ts';
import { bytesAt, hasSideFile, isHot } from './sqlite-files.ts';

/** A database in rollback mode is caught between two transactions: tried so often, with this pause. */
const CATCHES = 2_000;
const CATCH_PAUSE_MS = 2;
/** A database up to this size is taken into memory at once. */
const IN_MEMORY_BYTES = 67_108_864;
/** A file that was not touched for so long before a copy has other times than one that is touched during it. */
const QUIET_MS = 20;
/** So many catches that failed, until a transaction that stands open is taken for one that will not end. */
const CATCHES_BEFORE_QUIET = 50;

/** With the counter in the header, which rises with each transaction of a database in rollback mode. */
const versionOf = (file: SourceFile): string => `${stampOf(file)} ${bytesAt(file, 4, 24)?.toString('hex')}`;

/**
 * Copies the bytes between two transactions, or, where one stands open and nobody writes, together with its journal:
 * that is what a loss of power would leave, and SQLite rolls it back when the copy is opened. False, with nothing
 * copied, once the database shows a log: a checkpoint writes without a journal.
 */
export async function catchRolledBack(from: SourceFile, to: string): Promise<boolean> {
  const journal = beside(from, '-journal');
  for (let caught = 0; caught < CATCHES; caught++) {
    if (hasSideFile(from, '-wal')) {
      rmSync(to, { force: true });
      return false;
    }
    if (!isHot(journal)) {
      const before = versionOf(from);
      const write = take(from, to);
      if (!isHot(journal) && !hasSideFile(from, '-wal') && versionOf(from) === before) {
        write();
        return true;
      }
    } else if (caught % CATCHES_BEFORE_QUIET === CATCHES_BEFORE_QUIET - 1) {
      const stamps = (): string => `${stampOf(from)} ${stampOf(journal)}`;
      const before = stamps();
      await pause(QUIET_MS);
      const writes = [take(from, to), take(journal, `${to}-journal`)];
      if (stamps() === before) {
        for (const write of writes) write();
        return true;
      }
      rmSync(`${to}-journal`, { force: true });
    }
    await pause(CATCH_PAUSE_MS);
  }
  const remedy = 'PRAGMA journal_mode=WAL lets it be copied at any time';
  throw new Error(`${realpathSync(from.name)} is written without a pause long enough for a copy; ${remedy}`);
}

/** Whether a WAL database has its log and index, and keeps them. One that is opened for each request does not. */
export async function staysOpen(from: SourceFile): Promise<boolean> {
  using log = pinSource(beside(from, '-wal'));
  if (log === null || !hasSideFile(from, '-wal') || !hasSideFile(from, '-shm')) return false;
  await pause(QUIET_MS);
  return statSync(log.path).nlink > 0;
}

export async function catchLogged(from: SourceFile, to: string): Promise<void> {
  for (let caught = 0; caught < CATCHES; caught++) if (await tryLogged(from, to)) return;
  const why = 'is encrypted, or held by its program alone (locking_mode=EXCLUSIVE), and written without a pause';
  throw new Error(`${realpathSync(from.name)} ${why}`);
}

/**
 * Copies a WAL database and its log, which together are what a loss of power would leave. The log may grow meanwhile: a
 * transaction that is not whole in it is left out. If it begins anew or the database changes, nothing is copied.
 */
export async function tryLogged(from: SourceFile, to: string): Promise<boolean> {
  const log = beside(from, '-wal');
  const begin = (): string => `${stampOf(from)} ${bytesAt(log, LOG_HEAD_BYTES)?.toString('hex')}`;
  const before = begin();
  await pause(QUIET_MS / 2);
  if (begin() !== before) return false;
  const writes = [take(from, to), ...(hasSideFile(from, '-wal') ? [take(log, `${to}-wal`)] : [])];
  const isCaught = begin() === before;
  if (isCaught) for (const write of writes) write();
  else for (const file of [to, `${to}-wal`]) rmSync(file, { force: true });
  return isCaught;
}

/** With the salt that changes whenever the log begins anew. */
const LOG_HEAD_BYTES = 32;

/**
 * Takes a file's bytes as fast as can be, so that the moment between two transactions need not be long; a small file's
 * are written only once they have proved good. Nothing here waits for anything else of this process.
 */
function take(from: SourceFile, to: string): () => void {
  using file = pinSource(from);
  // A journal that went meanwhile; the stamps tell.
  if (file === null) return () => {};
  if (file.status.size <= IN_MEMORY_BYTES) {
    const bytes = readFileSync(file.path);
    return () => writeFileSync(to, bytes, { mode: 0o600 });
  }
  copyFileSync(file.path, to, constants.COPYFILE_FICLONE);
  // SQLite must be able to write the copy, also of a file that is read-only.
  chmodSync(to, 0o600);
  return () => {};
}

/** Differs after any change of the file. */
export function stampOf(file: SourceFile): string {
  const status = lstatSync(file.name, { bigint: true, throwIfNoEntry: false });
  return status === undefined ? 'missing' : [status.ino, status.size, status.mtimeNs, status.ctimeNs].join(':');
}

const pause = (forMs: number): Promise<void> => new Promise((resolve) => void systemTimers.after(forMs, resolve));
