import { messageOf } from '../../errors.ts';
import { StoreFault } from '../port.ts';

const SQLITE_BUSY = 5;
const SQLITE_FULL = 13;
/** PERM, READONLY, IOERR, FULL, CANTOPEN: these point to the disk or its mount, not to damaged records. */
const DISK_ERRORS: ReadonlySet<number | null> = new Set([3, 8, 10, SQLITE_FULL, 14]);

/** SQLite's primary result code of an error, or `null` when it is another kind of error. */
export function resultCodeOf(error: unknown): number | null {
  return error instanceof Error && 'errcode' in error && typeof error.errcode === 'number'
    ? error.errcode & 0xff
    : null;
}

export const isBusy = (error: unknown): boolean => resultCodeOf(error) === SQLITE_BUSY;
export const isFull = (error: unknown): boolean => resultCodeOf(error) === SQLITE_FULL;

/** Converts a write error to `store-full` for a full disk, and otherwise to `store-write-failed`. */
export function writeFault(cause: unknown): StoreFault {
  if (cause instanceof StoreFault) return cause;
  return isFull(cause)
    ? new StoreFault('store-full', 'The disk of the record store is full; nothing was changed.', { cause })
    : new StoreFault('store-write-failed', `The record store could not be written: ${messageOf(cause)}.`, { cause });
}

/**
 * Converts an error from opening the store. A disk error must not count as damage, because only damaged records should
 * be restored (I10).
 */
export const openFault = (cause: unknown): StoreFault =>
  DISK_ERRORS.has(resultCodeOf(cause)) ? writeFault(cause) : readFault(cause);

/** Converts a read error to a `StoreFault`. */
export function readFault(cause: unknown): StoreFault {
  if (cause instanceof StoreFault) return cause;
  return new StoreFault('store-unreadable', `The record store cannot be read: ${messageOf(cause)}.`, { cause });
}
