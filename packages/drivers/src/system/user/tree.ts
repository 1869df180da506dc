import { chmod, chown, lchown, lstat, readlink } from 'node:fs/promises';
import { entriesOf, type Pinned, pin } from '@idunn/kernel/ownership';
import type { FileOwner } from '../files.ts';

/** Entries of one tree that are handed over, and directories above one entry: each holds a descriptor. */
const ENTRIES_LIMIT = 1_000_000;
const DEPTH_LIMIT = 256;
/** Every bit of a mode but those that let group and others write. */
const OWNER_WRITES = 0o7755;

/** Owner first: from then on whoever had it cannot change its mode back. */
export async function setOwner({ path }: Pinned, { uid, gid }: FileOwner, mode: number): Promise<void> {
  await chown(path, uid, gid);
  await chmod(path, mode);
}

/**
 * Gives everything in a directory that was taken to a user, who alone may write it then. Each directory is root's
 * before it is read and is given after its entries, so one whose entries are all given was given whole. A symbolic
 * link is given itself. Throws for a file with several names.
 */
export async function giveEntries(top: Pinned, owner: FileOwner): Promise<void> {
  let entries = 0;
  const giveAll = async (directory: Pinned, depth: number): Promise<void> => {
    if (depth > DEPTH_LIMIT)
      throw new Error(`${await readlink(top.path)} is more than ${DEPTH_LIMIT} directories deep`);
    for (const entry of await entriesOf(directory)) {
      entries += 1;
      if (entries > ENTRIES_LIMIT)
        throw new Error(`${await readlink(top.path)} has more than ${ENTRIES_LIMIT} entries`);
      const status = await lstat(entry);
      if (status.isDirectory()) {
        await using below = await pin(entry);
        if (below === null) continue;
        // Who reads keeps that, through a crash too; the top keeps them out meanwhile.
        await setOwner(below, { uid: 0, gid: owner.gid }, status.mode & OWNER_WRITES);
        await giveAll(below, depth + 1);
      } else if (status.nlink !== 1) {
        const name = String(entry).slice(directory.path.length);
        throw new Error(`${await readlink(directory.path)}${name} has ${status.nlink} links`);
      } else if (!status.isSymbolicLink() && (status.mode & 0o022) !== 0) {
        await chmod(entry, status.mode & 0o755);
      }
      await lchown(entry, owner.uid, owner.gid);
    }
  };
  await giveAll(top, 1);
}
