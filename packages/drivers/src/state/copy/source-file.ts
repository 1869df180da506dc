import { readlinkSync } from 'node:fs';
import type { SyncPinned } from '@idunn/kernel/ownership';
import { pinFile } from '../../system/no-follow.ts';
import type { CopyOrders } from './copy-orders.ts';

/** A file of a living state, whose program may put anything in its place. */
export interface SourceFile {
  /** Below a pinned directory. */
  readonly name: string;
  /** Root reads it for a program with fewer rights, so SQLite, which opens by name, is not used on it. */
  readonly isForeign: boolean;
  /** The users of that program. A hard link to a file of theirs shows root nothing that they could not read. */
  readonly owners?: readonly number[];
}

export const sourceAt = (name: string, { as, owners = [] }: CopyOrders): SourceFile => ({
  name,
  isForeign: as === 'root',
  owners,
});

/** What SQLite keeps beside it. */
export const beside = (file: SourceFile, ending: string): SourceFile => ({ ...file, name: `${file.name}${ending}` });

/** `null` when it is not there. Throws for what is no plain file, and for a hard link that only root could read. */
export function pinSource({ name, isForeign, owners = [] }: SourceFile): SyncPinned | null {
  const file = pinFile(name);
  if (file === null || !isForeign || file.status.nlink <= 1 || owners.includes(file.status.uid)) return file;
  using linked = file;
  throw new Error(`${readlinkSync(linked.path)} has ${linked.status.nlink} links`);
}
