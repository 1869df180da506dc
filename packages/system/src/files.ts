import { randomUUID } from 'node:crypto';
import {
  closeSync,
  fchmodSync,
  fchownSync,
  linkSync,
  lstatSync,
  openSync,
  renameSync,
  unlinkSync,
  writeFile,
  writeFileSync,
} from 'node:fs';
import { lstat, mkdir, rename, rmdir, unlink } from 'node:fs/promises';
import { promisify } from 'node:util';
import { isErrno, ON_WINDOWS, readPlainFile, readPlainFileSync, renameOver } from '@idunn/kernel';
import { libc, makePrivate, removeTree } from '@idunn/kernel/ownership';
import { outputOf } from '@idunn/kernel/programs';
import { SMALL_FILE_BYTES } from '@idunn/release';

export { namesIn } from '@idunn/kernel';

/** The suffix of a file that is still being written. A leftover one comes from a daemon that died. */
export const DRAFT = '.draft';

/** Makes a private directory and those above it that are missing. */
export async function makeDirectory(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
}

/** Writes a private file atomically, by renaming a temporary file over any existing file. */
export async function placePrivate(file: string, content: string | Uint8Array, owner?: FileOwner): Promise<void> {
  const draft = `${file}${DRAFT}`;
  await placeDraft(draft, content, owner);
  if (ON_WINDOWS) await renameOver(draft, file);
  else renameSync(draft, file);
}

/** A file's owner, if not the current user. */
export interface FileOwner {
  readonly uid: number;
  readonly gid: number;
}

/** Deletes any existing temporary file first, because it could be a link planted for us to follow. */
async function placeDraft(draft: string, content: string | Uint8Array, owner?: FileOwner): Promise<void> {
  removeDraft(draft);
  await writeDraft(draft, content, owner);
}

/** Writes small files synchronously: a launch waits for several of them, and the thread pool would be slower. */
async function writeDraft(draft: string, content: string | Uint8Array, owner?: FileOwner): Promise<void> {
  const file = openSync(draft, 'wx', 0o600);
  try {
    fchmodSync(file, 0o600);
    makePrivate(draft);
    if (owner !== undefined) fchownSync(file, owner.uid, owner.gid);
    if (content.length <= SMALL_FILE_BYTES) writeFileSync(file, content);
    else await promisify(writeFile)(file, content);
  } finally {
    closeSync(file);
  }
}

function removeDraft(draft: string): void {
  try {
    unlinkSync(draft);
  } catch (error) {
    if (!isErrno(error, 'ENOENT')) throw error;
  }
}

/**
 * Creates a private file exclusively; returns `false` if it exists. It appears complete or not at all, even after a
 * crash (I6).
 */
export async function createPrivate(file: string, content: string): Promise<boolean> {
  // A unique name, so that two concurrent creators do not share a temporary file.
  const draft = `${file}.${randomUUID()}${DRAFT}`;
  await writeDraft(draft, content);
  try {
    linkSync(draft, file);
    return true;
  } catch (error) {
    if (isErrno(error, 'EEXIST')) return false;
    throw error;
  } finally {
    removeDraft(draft);
  }
}

/** Largest file of an activation, in bytes. */
const FILE_LIMIT_BYTES = 16_777_216;

/** Reads an activation's file as untrusted input, because the program may have replaced it. `null` if it is missing. */
export async function readIfThere(file: string): Promise<string | null> {
  return (await readPlainFile(file, { limitBytes: FILE_LIMIT_BYTES }))?.toString('utf8') ?? null;
}

/**
 * The synchronous variant, for the small files in Idunn's private directory. The daemon reads a thousand of them at
 * startup.
 */
export const readOwnIfThere = (file: string): string | null =>
  readPlainFileSync(file, { limitBytes: FILE_LIMIT_BYTES })?.toString('utf8') ?? null;

export async function unlinkIfThere(file: string): Promise<void> {
  try {
    await unlink(file);
  } catch (error) {
    if (!isErrno(error, 'ENOENT')) throw error;
  }
}

/** Removes a directory if it exists and is empty. */
export async function removeEmpty(directory: string): Promise<void> {
  try {
    await rmdir(directory);
  } catch (error) {
    if (!isErrno(error, 'ENOENT', 'ENOTEMPTY')) throw error;
  }
}

/** Makes a private fifo; one that is there already is kept. */
export async function makeFifo(path: string): Promise<void> {
  // Prefer the system call, because spawning `mkfifo` costs 10 ms. The program is the fallback, and explains any
  // failure.
  if (libc()?.mkfifo(path, 0o600) === 0) return;
  try {
    await outputOf('mkfifo', ['-m', '600', path], { env: { PATH: '/usr/bin:/bin', LC_ALL: 'C' } });
  } catch (error) {
    if (!(isErrno(error, '1') && (await isFifo(path)))) throw error;
  }
}

const isFifo = async (path: string): Promise<boolean> => (await lstat(path)).isFIFO();

/** Does not follow symbolic links. */
export const isDirectory = (path: string): boolean =>
  lstatSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;

/** Removes a directory so that no reader finds it with only some of its files. */
export async function removeAtOnce(directory: string): Promise<void> {
  const aside = `${directory}.deleted`;
  await removeTree(aside);
  if (isDirectory(directory)) await rename(directory, aside);
  await removeTree(aside);
}
