import { randomUUID } from 'node:crypto';
import { chmod, chown, lchown, lstat, readdir, readlink, rename, rmdir, unlink } from 'node:fs/promises';
import { type Pinned, pin } from '@idunn/kernel/ownership';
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

/** Makes a directory ours alone: nobody else makes, renames or removes anything in it, by no descriptor either. */
export const take = (directory: Pinned): Promise<void> =>
  setOwner(directory, { uid: process.geteuid?.() ?? 0, gid: -1 }, 0o700);

/** A name is bytes, and need not be UTF-8. */
export const entriesOf = async ({ path }: Pinned): Promise<readonly Buffer[]> =>
  (await readdir(path, 'buffer')).map((name) => Buffer.concat([Buffer.from(`${path}/`), name]));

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

/** Removes a directory in which a program may have put anything, and may still: nothing outside it is touched. */
export async function removeTree(path: string): Promise<void> {
  await using top = await pin(path);
  if (top === null) return;
  const remove = async (name: string | Buffer, depth: number): Promise<void> => {
    await using entry = await pin(name);
    if (entry === null) return;
    if (!entry.status.isDirectory()) return await unlink(name);
    await take(entry);
    if (depth > DEPTH_LIMIT) return await rename(name, `${top.path}/${randomUUID()}`);
    for (let left = await entriesOf(entry); left.length > 0; left = await entriesOf(entry)) {
      for (const below of left) await remove(below, depth + 1);
    }
    await rmdir(name);
  };
  await remove(path, 0);
}
