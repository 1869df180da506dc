import { rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf, type Outcome, ok, refusal, refused, syncToDisk, Turns } from '@idunn/kernel';
import { backupAt, fileNameOf } from './directory.ts';
import type { Scratch } from './scratch.ts';

const turns = new Turns();

const notStored = (directory: string, error: unknown): Outcome<never> =>
  refused(refusal('backup-unwritable', `No backup could be stored in ${directory}: ${messageOf(error)}.`));

/**
 * Stores a backup from another machine under its usual name, and returns its path. It keeps all of the bytes or none. A
 * target has one temporary file, so the next transfer replaces what a crash has left.
 */
export function receiveBackup(
  directory: string,
  target: string,
  bytes: AsyncIterable<Uint8Array>,
): Promise<Outcome<string>> {
  const draft = join(directory, `.${target}.incoming`);
  return turns.take(draft, async () => {
    try {
      await rm(draft, { force: true });
      await writeFile(draft, bytes, { flag: 'wx', mode: 0o600, flush: true });
      const { takenAt, kind } = (await backupAt(draft)).manifest;
      // The sender wrote the manifest, so none of its text goes into the path as it is.
      const file = join(directory, fileNameOf({ target, kind, takenAt: new Date(takenAt).toISOString() }));
      await rename(draft, file);
      await syncToDisk(directory);
      return ok(file);
    } catch (error) {
      await rm(draft, { force: true }).catch(() => {});
      return notStored(directory, error);
    }
  });
}

/**
 * Stores a file that must never be restored as it is, under a name that no backup has. A target has one such file. If a
 * crash leaves it, the next clean-up of `scratch` deletes it.
 */
export async function receiveTemporary(
  scratch: Scratch,
  directory: string,
  target: string,
  bytes: AsyncIterable<Uint8Array>,
): Promise<Outcome<string>> {
  const [id, file] = [`received-${target}`, join(directory, `.${target}.temporary`)];
  try {
    await scratch.begin(id, file);
    await writeFile(file, bytes, { mode: 0o600 });
    await backupAt(file);
    return ok(file);
  } catch (error) {
    await scratch.end(id);
    return notStored(directory, error);
  }
}
