import { readlinkSync } from 'node:fs';
import type { SyncPinned } from '@idunn/kernel/ownership';
import { pinFile } from '../no-follow.ts';

/** A file of a living state, whose program may put anything in its place. */
export interface SourceFile {
  /** Below a pinned directory. */
  readonly name: string;
  /** Root reads it for a program with fewer rights, so SQLite, which opens by name, is not used on it. */
  readonly isForeign: boolean;
}

/** What SQLite keeps beside it. */
export const beside = (file: SourceFile, ending: string): SourceFile => ({ ...file, name: `${file.name}${ending}` });

/** `null` when it is not there. Throws for what is no plain file, and for a hard link that only root could read. */
export function pinSource({ name, isForeign }: SourceFile): SyncPinned | null {
  const file = pinFile(name);
  if (file === null || !isForeign || file.status.nlink <= 1) return file;
  using linked = file;
  throw new Error(`${readlinkSync(linked.path)} has ${linked.status.nlink} links`);
}
