import { mkdir, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isErrno, replaceFile, syncToDisk } from '@idunn/kernel';

export const markNoteOf = (directory: string): string => join(directory, 'mark.json');

/**
 * Reads one of our small JSON files. Returns `null` if it is missing, or if a power cut corrupted it before it was
 * synced.
 */
export async function readNote<T>(path: string): Promise<T | null> {
  try {
    return JSON.parse(await readFile(path, 'utf8')) as T;
  } catch (error) {
    if (error instanceof SyntaxError || isErrno(error, 'ENOENT')) return null;
    throw error;
  }
}

export async function writeNote(path: string, note: object, survives?: 'process'): Promise<void> {
  await makePrivate(dirname(path));
  const written = await replaceFile(path, JSON.stringify(note), survives);
  if (written.kind !== 'durable') throw new Error(`${path} cannot be written: ${written.because}`);
}

export async function removeNote(path: string): Promise<void> {
  try {
    await rm(path);
    await syncToDisk(dirname(path));
  } catch (error) {
    if (!isErrno(error, 'ENOENT')) throw error;
  }
}

/** Creates a directory and its missing parents for this user only, and syncs each new name to the disk. */
export async function makePrivate(directory: string): Promise<void> {
  const topCreated = await mkdir(directory, { recursive: true, mode: 0o700 });
  if (topCreated === undefined) return;
  for (let created = directory; created.length >= topCreated.length; created = dirname(created))
    await syncToDisk(dirname(created));
}
