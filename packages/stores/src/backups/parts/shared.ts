// The directory of archives, called parts, that several backups share by hard links. Each part has an index.

import { lutimesSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { copyFile, link } from 'node:fs/promises';
import { join } from 'node:path';
import { parseJsonOrNull, replaceFile, syncToDisk } from '@idunn/kernel';
import { DIGESTS_ENDING } from './deltas/digests.ts';

const INDEX_SCHEMA = 'idunn.backup-part-index/v1';
export const INDEX_ENDING = '.json';

/**
 * An entry's metadata. A restore reproduces the mode, size and mtime. The inode and ctime show whether the original has
 * been written since.
 */
export type Stamp = readonly [mode: number, size: number, mtimeMs: number, inode: number, ctimeMs: number];

/**
 * An entry of a part. It is an array because an index of objects takes twice as long to read. A project's large file
 * has `blocksAt`, the offset of its blocks' digests in the file beside the part.
 */
export type IndexEntry = readonly [path: string, stamp: Stamp, digest: string, blocksAt?: number];

/** A shared part. Its index is written last, so a part without one is unfinished. */
export interface SharedPart {
  readonly name: string;
  /** A number that rises with each new part. */
  readonly sequence: number;
  readonly digest: string;
  /** The archive's size and time after it was verified. */
  readonly seal: string;
  readonly holeBytes: number;
  readonly entries: readonly IndexEntry[];
}

export function sealOf(archive: string): string | null {
  const status = statSync(archive, { throwIfNoEntry: false });
  return status === undefined ? null : `${status.size} ${status.mtimeMs}`;
}

/**
 * Keeps later backups from sharing an archive. It changes the time of all the archive's hard links, so the recorded
 * seal no longer matches.
 */
export function breakSeal(archive: string): void {
  try {
    lutimesSync(archive, 0, 0);
  } catch {
    // An archive that is missing or read-only is no shared part.
  }
}

/** Whether each shared archive is the very file that a backup has under its name. False if either cannot be read. */
export function holdsAllParts(backup: string, shared: string): boolean {
  const isLinked = (name: string): boolean => {
    const sharedFile = statSync(join(shared, name));
    const backupFile = statSync(join(backup, name));
    return sharedFile.dev === backupFile.dev && sharedFile.ino === backupFile.ino;
  };
  try {
    return readdirSync(shared).every((name) => name.endsWith(INDEX_ENDING) || isLinked(name));
  } catch {
    return false;
  }
}

/** The parts that are finished and untouched, newest first. */
export function readShared(shared: string): readonly SharedPart[] {
  return readdirSync(shared)
    .filter((name) => name.endsWith(INDEX_ENDING))
    .map(
      (name) => parseJsonOrNull(readFileSync(join(shared, name), 'utf8')) as (SharedPart & { schema: string }) | null,
    )
    .flatMap((part) => (part?.schema === INDEX_SCHEMA && part.seal === sealOf(join(shared, part.name)) ? [part] : []))
    .toSorted((a, b) => b.sequence - a.sequence);
}

export async function writeIndex(shared: string, part: SharedPart): Promise<void> {
  const text = JSON.stringify({ schema: INDEX_SCHEMA, ...part });
  const written = await replaceFile(join(shared, `${part.name}${INDEX_ENDING}`), text);
  if (written.kind === 'failed') throw new Error(written.because);
}

/** Deletes all other files, unless they are spared. Backups keep their own links to the archives. */
export function keepOnly(shared: string, parts: readonly SharedPart[], spares?: (name: string) => boolean): void {
  const keptNames = new Set(parts.flatMap(({ name }) => [name, name + INDEX_ENDING, name + DIGESTS_ENDING]));
  for (const name of readdirSync(shared)) if (!keptNames.has(name) && !spares?.(name)) rmSync(join(shared, name));
}

/** Gives a file a second name, or a durable copy on a file system without hard links. */
export const linkOrCopy = (from: string, to: string): Promise<void> =>
  link(from, to).catch(() => copyFile(from, to).then(() => syncToDisk(to)));
