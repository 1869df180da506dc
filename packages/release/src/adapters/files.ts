import { createHash, randomUUID } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  constants,
  fchmodSync,
  fstatSync,
  fsync,
  lstatSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  type Stats,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { open, readdir, rm, unlink } from 'node:fs/promises';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { type Digest, flushDirectory, hashFile, ON_WINDOWS, openToFlush, renameOver } from '@idunn/kernel';
import { giveWay, SMALL_FILE_BYTES } from './give-way.ts';

const NO_LINK = constants.O_RDONLY | constants.O_NOFOLLOW;

/** The bytes of a small regular file; `null` for a larger one. A link at the path is not followed. */
export function readSmall(path: string): Buffer | null {
  // Never blocks, whatever kind of file is at the path.
  const file = openSync(path, NO_LINK | constants.O_NONBLOCK);
  try {
    const status = fstatSync(file);
    return status.isFile() && status.size <= SMALL_FILE_BYTES ? readFileSync(file) : null;
  } finally {
    closeSync(file);
  }
}

/**
 * Creates a small file with exactly this mode, regardless of the umask. Throws if anything exists at the path,
 * including a link.
 */
export function writeSmall(path: string, bytes: Uint8Array, mode: number): void {
  const file = openSync(path, 'wx', 0o600);
  try {
    writeFileSync(file, bytes);
    fchmodSync(file, mode);
  } finally {
    closeSync(file);
  }
}

export async function digestFile(path: string, knownBytes?: number): Promise<Digest> {
  const hash = createHash('sha256');
  await hashFile(path, hash, { knownBytes });
  return `sha256:${hash.digest('hex')}`;
}

/** Replaces a file atomically and durably: a reader sees the old bytes or the new ones, after a crash too. */
export async function writeDurably(path: string, text: string | Uint8Array, mode: number): Promise<void> {
  const temporary = `${path}.new`;
  await rm(temporary, { force: true });
  const file = await open(temporary, 'wx', mode);
  try {
    await file.writeFile(text);
    await file.chmod(mode);
    await file.sync();
  } finally {
    await file.close();
  }
  await renameOver(temporary, path);
  await syncPath(dirname(path));
}

/** Makes a file's bytes, or a directory's entries, durable. Only the wait for the disk goes through the thread pool. */
export async function syncPath(path: string): Promise<void> {
  if (ON_WINDOWS && lstatSync(path).isDirectory()) return flushDirectory(path);
  const file = ON_WINDOWS ? openToFlush(path) : openSync(path, NO_LINK);
  try {
    await promisify(fsync)(file);
  } finally {
    closeSync(file);
  }
}

/**
 * `removeTree` moves a directory up once its path below the top is longer than this. Otherwise its entries could exceed
 * the system's path limit of 4,096 bytes.
 */
const LONG_PATH_BYTES = 2_048;

/**
 * Deletes a tree, including read-only directories. Links are deleted, never followed. It handles names that are not
 * valid text, and moves directories up first if they are too deep to reach by path. It works by path, so no other
 * process may be writing in the tree. `removeTree` in `@idunn/kernel/ownership` allows concurrent writers, but takes
 * about ten times as long. `unlinkOne` deletes each entry that is small or has other links.
 */
export async function removeTree(
  path: string,
  unlinkOne: (path: Buffer, found: Stats) => void = unlinkSync,
  removeEmpty?: (directory: Buffer) => Promise<void>,
): Promise<void> {
  const top = Buffer.from(path);
  const remove = async (found: Buffer): Promise<void> => {
    await giveWay();
    const stat = unlessAbsent(() => lstatSync(found));
    if (stat === null) return;
    if (!stat.isDirectory()) {
      if (stat.size > SMALL_FILE_BYTES && stat.nlink === 1) await unlink(found).catch(absentAsNull);
      else unlessAbsent(() => unlinkOne(found, stat));
      return;
    }
    // Moving a directory needs write permission on it, because its `..` entry changes.
    unlessAbsent(() => chmodSync(found, 0o700));
    const isDeep = found.length > top.length + LONG_PATH_BYTES;
    const directory = isDeep ? below(top, Buffer.from(`deep-${randomUUID()}`)) : found;
    if (isDeep) renameSync(found, directory);
    for (const name of unlessAbsent(() => readdirSync(directory, 'buffer')) ?? []) await remove(below(directory, name));
    if (removeEmpty === undefined) unlessAbsent(() => rmdirSync(directory));
    else await removeEmpty(directory).catch(absentAsNull);
  };
  await remove(top);
}

const below = (path: Buffer, name: Buffer): Buffer => Buffer.concat([path, SLASH, name]);
const SLASH = Buffer.from('/');

/** Runs a file operation, and returns `null` if the entry is missing. Another process may have just deleted it. */
export function unlessAbsent<T>(call: () => T): T | null {
  try {
    return call();
  } catch (error) {
    return absentAsNull(error);
  }
}

export function absentAsNull(error: unknown): null {
  if (isErrno(error) && (error.code === 'ENOENT' || error.code === 'ENOTDIR')) return null;
  throw error;
}

export const isErrno = (error: unknown): error is NodeJS.ErrnoException =>
  error instanceof Error && 'code' in error && typeof error.code === 'string' && 'syscall' in error;

/** The names in a directory. Unlike the kernel's `namesIn`, this also returns none if a file is in its place. */
export const namesIfDirectory = async (directory: string): Promise<string[]> =>
  (await readdir(directory).catch(absentAsNull)) ?? [];
