import { chmodSync, closeSync, fsyncSync, lstatSync, openSync, statSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { ON_WINDOWS } from './platform.ts';
import { systemTimers } from './timers.ts';

/**
 * Emulates `O_NOFOLLOW`, which Windows lacks. Call it before `open`: it throws the error that the flag causes on Linux.
 */
export function refuseLink(path: string): void {
  if (ON_WINDOWS && lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true) {
    throw Object.assign(new Error(`${path} is a symbolic link`), { code: 'ELOOP', path, syscall: 'open' });
  }
}

/** Windows flushes only files that are open for writing, so a read-only file is made writable for the open. */
export function openToFlush(path: string): number {
  const { mode } = statSync(path);
  if ((mode & 0o200) !== 0) return openSync(path, 'r+');
  chmodSync(path, mode | 0o200);
  try {
    return openSync(path, 'r+');
  } finally {
    chmodSync(path, mode);
  }
}

/** Flushes a directory on Windows. Ignores the error codes of file systems that do not support this. */
export function flushDirectory(path: string): void {
  try {
    const descriptor = openToFlush(path);
    try {
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  } catch (error) {
    if (!['EISDIR', 'EINVAL', 'EPERM'].includes(codeOf(error))) throw error;
  }
}

const RENAME_TRIES = 40;
const RENAME_PAUSE_MS = 25;

/** Retries, because Windows cannot replace a file that is read-only or that a reader or a virus scanner has open. */
async function renamePatiently(from: string, to: string): Promise<void> {
  for (let tried = 1; ; tried++) {
    try {
      return await rename(from, to);
    } catch (error) {
      if (tried === RENAME_TRIES || !['EPERM', 'EACCES', 'EBUSY'].includes(codeOf(error))) throw error;
    }
    if (lstatSync(to, { throwIfNoEntry: false })?.isFile() === true) chmodSync(to, 0o600);
    await new Promise<void>((resolve) => systemTimers.after(RENAME_PAUSE_MS, resolve));
  }
}

/** Renames a file, replacing any existing file. */
export const renameOver = (from: string, to: string): Promise<void> =>
  (ON_WINDOWS ? renamePatiently : rename)(from, to);

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? '';
