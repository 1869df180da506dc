import { readlinkSync } from 'node:fs';
import type { SyncPinned } from '../ownership/pin.ts';
import { pinFile } from './no-follow.ts';

/** A file of a live state. The program may replace it with anything at any time. */
export interface SourceFile {
  /** Below a pinned directory. */
  readonly name: string;
  /** Root is reading it for a less privileged program, so SQLite, which opens files by name, must not be used on it. */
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
