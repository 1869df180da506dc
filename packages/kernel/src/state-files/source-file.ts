import { readlinkSync } from 'node:fs';
import type { SyncPinned } from '../ownership/pin.ts';
import { pinFile } from './no-follow.ts';

/** A file of a live state. The program may replace it with anything at any time. */
export interface SourceFile {
  /** The file's path, which leads through a pinned directory. */
  readonly name: string;
  /**
   * Whether root reads the file for a less privileged program. SQLite must not open it then, because SQLite opens files
   * by name.
   */
  readonly isForeign: boolean;
  /** The service's users. A hard link to one of their files is safe, because they can read it anyway. */
  readonly owners?: readonly number[] | 'all' | undefined;
}

/** A SQLite side file of this file. */
export const beside = (file: SourceFile, ending: string): SourceFile => ({ ...file, name: `${file.name}${ending}` });

/**
 * Returns `null` if the file is missing. Throws if it is not a regular file, or is a hard link that only root could
 * read.
 */
export function pinSource({ name, isForeign, owners = [] }: SourceFile): SyncPinned | null {
  const file = pinFile(name);
  if (file === null || !isForeign || file.status.nlink <= 1) return file;
  // A container can link only to files of its own mounts.
  if (owners === 'all' || owners.includes(file.status.uid)) return file;
  using linked = file;
  throw new Error(`${readlinkSync(linked.path)} has ${linked.status.nlink} links`);
}
