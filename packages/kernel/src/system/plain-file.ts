import { closeSync, constants, fstatSync, openSync, readFileSync, type Stats } from 'node:fs';
import { open } from 'node:fs/promises';
import { refuseLink } from './windows-files.ts';

const { O_RDONLY, O_NOFOLLOW, O_NONBLOCK } = constants;

export interface PlainFile {
  readonly limitBytes: number;
  /** Set this for files that users may have replaced with a symlink. */
  readonly followLink?: boolean;
}

/**
 * Reads a regular file, or returns `null` if it does not exist. The path may hold anything. So this never blocks on a
 * fifo, follows a symlink only on request, and reads no file over the limit. Throws if something exists but cannot be
 * read under these rules (I10).
 */
export async function readPlainFile(file: string, about: PlainFile): Promise<Buffer | null> {
  try {
    const handle = await open(file, flagsFor(file, about));
    try {
      check(file, await handle.stat(), about);
      return await handle.readFile();
    } finally {
      await handle.close();
    }
  } catch (error) {
    return absentAsNull(error);
  }
}

/** The synchronous version, for the few small files that must be read without yielding. */
export function readPlainFileSync(file: string, about: PlainFile): Buffer | null {
  try {
    const descriptor = openSync(file, flagsFor(file, about));
    try {
      check(file, fstatSync(descriptor), about);
      return readFileSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  } catch (error) {
    return absentAsNull(error);
  }
}

function flagsFor(file: string, { followLink }: PlainFile): number {
  if (followLink === true) return O_RDONLY | O_NONBLOCK;
  refuseLink(file);
  return O_RDONLY | O_NONBLOCK | O_NOFOLLOW;
}

function check(file: string, status: Stats, { limitBytes }: PlainFile): void {
  if (!status.isFile()) throw new Error(`${file} is not a regular file`);
  if (status.size > limitBytes) throw new Error(`${file} is larger than ${limitBytes} bytes`);
}

function absentAsNull(error: unknown): null {
  const { code, path } = error as NodeJS.ErrnoException;
  if (code === 'ENOENT') return null;
  if (code === 'ELOOP') throw new Error(`${path} is a symbolic link`);
  throw error;
}
