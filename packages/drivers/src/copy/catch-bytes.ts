import {
  closeSync,
  constants,
  copyFileSync,
  lstatSync,
  openSync,
  readFileSync,
  readSync,
  realpathSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { systemTimers } from '@idunn/kernel';
import { SQLITE_HEADER } from '@idunn/kernel/ownership';
import { isErrno } from '../errors.ts';
import { JOURNAL_MAGIC } from '../no-follow.ts';
import { beside, pinSource, type SourceFile } from './source-file.ts';

/** A database in rollback mode is caught between two transactions: tried so often, with this pause. */
const CATCHES = 2_000;
const CATCH_PAUSE_MS = 2;
/** A database up to this size is taken into memory at once. */
const IN_MEMORY_BYTES = 67_108_864;
/** A file that was not touched for so long before a copy has other times than one that is touched during it. */
const QUIET_MS = 20;
/** So many catches that failed, until a transaction that stands open is taken for one that will not end. */
const CATCHES_BEFORE_QUIET = 50;

interface Head {
  readonly wal: boolean;
  /** Rises with each transaction of a database in rollback mode. */
  readonly changes: number;
}

const DATABASE_MAGIC = Buffer.from(SQLITE_HEADER, 'latin1');

/** A file of any name may be a database: its first bytes tell. */
export const isDatabase = (file: SourceFile): boolean =>
  beginOf(file, DATABASE_MAGIC.length)?.equals(DATABASE_MAGIC) === true;

/** Whether a database is in WAL mode. */
export const isLogged = (file: SourceFile): boolean => headOf(file).wal;

function headOf(file: SourceFile): Head {
  const head = beginOf(file, 100) ?? Buffer.alloc(100);
  return { wal: head[18] === 2, changes: head.readUInt32BE(24) };
}

/**
 * Copies the bytes between two transactions, or, where one stands open and nobody writes, together with its journal:
 * that is what a loss of power would leave, and SQLite rolls it back when the copy is opened.
 */
export async function catchRolledBack(from: SourceFile, to: string): Promise<void> {
  const journal = beside(from, '-journal');
  for (let caught = 0; caught < CATCHES; caught++) {
    if (!isHot(journal)) {
      const before = `${stampOf(from)} ${headOf(from).changes}`;
      const write = take(from, to);
      if (!isHot(journal) && `${stampOf(from)} ${headOf(from).changes}` === before) return write();
    } else if (caught % CATCHES_BEFORE_QUIET === CATCHES_BEFORE_QUIET - 1) {
      const stamps = (): string => `${stampOf(from)} ${stampOf(journal)}`;
      const before = stamps();
      await pause(QUIET_MS);
      const writes = [take(from, to), take(journal, `${to}-journal`)];
      if (stamps() === before) {
        for (const write of writes) write();
        return;
      }
      unlinkIfThere(`${to}-journal`);
    }
    await pause(CATCH_PAUSE_MS);
  }
  const remedy = 'PRAGMA journal_mode=WAL lets it be copied at any time';
  throw new Error(`${realpathSync(from.name)} is written without a pause long enough for a copy; ${remedy}`);
}

/**
 * Copies a WAL database and its log, which together are what a loss of power would leave. The log may grow meanwhile: a
 * transaction that is not whole in it is left out. It may not begin anew, and the database may not change.
 */
export async function catchLogged(from: SourceFile, to: string): Promise<void> {
  const log = beside(from, '-wal');
  for (let caught = 0; caught < CATCHES; caught++) {
    const begin = (): string => `${stampOf(from)} ${beginOf(log, LOG_HEAD_BYTES)?.toString('hex')}`;
    const before = begin();
    await pause(QUIET_MS / 2);
    const writes = [take(from, to), take(log, `${to}-wal`)];
    if (begin() === before) {
      for (const write of writes) write();
      return;
    }
  }
  throw new Error(
    `${realpathSync(from.name)} is held by its program alone (locking_mode=EXCLUSIVE) and written without a pause`,
  );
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
  return () => {};
}

/** Its pages may be under way into the database; its first bytes are zeroed or gone after the commit. */
const isHot = (journal: SourceFile): boolean => beginOf(journal, JOURNAL_MAGIC.length)?.equals(JOURNAL_MAGIC) === true;

/** `null` when the file is not there. */
function beginOf(from: SourceFile, bytes: number): Buffer | null {
  using file = pinSource(from);
  if (file === null) return null;
  const descriptor = openSync(file.path, 'r');
  try {
    const begin = Buffer.alloc(bytes);
    readSync(descriptor, begin, 0, bytes, 0);
    return begin;
  } finally {
    closeSync(descriptor);
  }
}

/** Differs after any change of the file. */
export function stampOf(file: SourceFile): string {
  const status = lstatSync(file.name, { bigint: true, throwIfNoEntry: false });
  return status === undefined ? 'missing' : [status.ino, status.size, status.mtimeNs, status.ctimeNs].join(':');
}

function unlinkIfThere(file: string): void {
  try {
    unlinkSync(file);
  } catch (error) {
    if (!isErrno(error, 'ENOENT')) throw error;
  }
}

const pause = (forMs: number): Promise<void> => new Promise((resolve) => void systemTimers.after(forMs, resolve));
