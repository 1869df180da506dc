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
import { beside, bytesAt, hasSideFile, isHot, pinSource, type SourceFile } from '@idunn/kernel/state-files';

/** Retries for copying a rollback-mode database between two transactions: their number, and the pause below. */
const CATCHES = 2_000;
const CATCH_PAUSE_MS = 2;
/** A database up to this size is taken into memory at once. */
const IN_MEMORY_BYTES = 67_108_864;
/** After this long without a write, any new write is certain to change the file's timestamps. */
const QUIET_MS = 20;
/** After this many failed attempts, try copying the open transaction together with its journal. */
const CATCHES_BEFORE_QUIET = 50;

/**
 * A file's fingerprint together with the change counter of its header, which each transaction increments in rollback
 * mode.
 */
export const versionOf = (file: SourceFile): string => `${stampOf(file)} ${bytesAt(file, 4, 24)?.toString('hex')}`;

/**
 * Copies the bytes between two transactions. If a transaction stays open and idle, copies the journal too: that equals
 * a power loss, and SQLite rolls it back when the copy is opened. Returns false and copies nothing once the database
 * has a WAL, because a checkpoint writes without a journal.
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

/** Whether a WAL database stays open, so that its log and index persist. One that is opened per request does not. */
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
 * Copies a WAL database with its log, which equals a power loss. The log may grow meanwhile; an incomplete transaction
 * is ignored. If the log restarts or the database changes, nothing is copied.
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

/** The log's header includes a salt that changes whenever the log restarts. */
export const LOG_HEAD_BYTES = 32;

/**
 * Reads a file's bytes synchronously and as fast as possible, to fit between two transactions. A small file is held in
 * memory, and the returned function writes it once the read is known to be good.
 */
function take(from: SourceFile, to: string): () => void {
  using file = pinSource(from);
  // The journal disappeared meanwhile. The caller detects that by the fingerprints.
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

/** A text that differs after any change of the file. */
export function stampOf(file: SourceFile): string {
  const status = lstatSync(file.name, { bigint: true, throwIfNoEntry: false });
  return status === undefined ? 'missing' : [status.ino, status.size, status.mtimeNs, status.ctimeNs].join(':');
}

export const pause = (forMs: number): Promise<void> =>
  new Promise((resolve) => void systemTimers.after(forMs, resolve));
