// A hard link has the live file's present owner and mode. A backup must have those of its own time.
import { readFileSync, type Stats } from 'node:fs';
import { replaceFile } from '@idunn/kernel';
import { isThere } from '@idunn/kernel/state-files';
import { z } from 'zod';

const ownerSchema = z.object({ mode: z.int(), uid: z.int(), gid: z.int() });
export type OwnerAndMode = z.infer<typeof ownerSchema>;

/** The owners and modes that files had before a change, by inode. */
export type FormerOwners = ReadonlyMap<number, OwnerAndMode>;

const PERMISSIONS = 0o7777;

export const ownerOf = ({ mode, uid, gid }: OwnerAndMode): OwnerAndMode => ({ mode: mode & PERMISSIONS, uid, gid });

export const hasOwner = (status: Stats, { mode, uid, gid }: OwnerAndMode): boolean =>
  (status.mode & PERMISSIONS) === mode && status.uid === uid && status.gid === gid;

/** Puts a file's former owner and mode into its status. */
export function withFormerOwner(status: Stats, owners: FormerOwners): Stats {
  const owner = owners.get(status.ino);
  return owner ? Object.assign(status, owner, { mode: (status.mode & ~PERMISSIONS) | owner.mode }) : status;
}

/** The file in which a restore records the owners that it changes in the data that it sets aside in `root`. */
export const formerOwnersFile = (root: string): string => `${root}.owners`;

export function formerOwnersOf(root: string): FormerOwners {
  const file = formerOwnersFile(root);
  const text = isThere(file) ? readFileSync(file, 'utf8') : '[]';
  return new Map(z.array(z.tuple([z.number(), ownerSchema])).parse(JSON.parse(text)));
}

/** Call it before the owners change. After a crash, the first record of a file is the true one. */
export async function recordFormerOwners(root: string, owners: FormerOwners): Promise<void> {
  const all = new Map([...owners, ...formerOwnersOf(root)]);
  const written = await replaceFile(formerOwnersFile(root), JSON.stringify([...all]));
  if (written.kind !== 'durable') throw new Error(written.because);
}
