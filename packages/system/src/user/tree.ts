import { chmodSync, chownSync, lchownSync, lstatSync, readdirSync } from 'node:fs';
import { chmod, chown, readlink } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type Pinned, pinSync } from '@idunn/kernel/ownership';
import type { FileOwner } from '../files.ts';

/** Limits on a tree that is handed over: its entries, and its depth, because each level holds a descriptor. */
export const ENTRIES_LIMIT = 1_000_000;
export const DEPTH_LIMIT = 256;
/** How many entries are handed over before the daemon does other work. */
export const ENTRIES_PER_TURN = 256;
/** Every bit of a mode but those that let group and others write. */
const OWNER_WRITES = 0o7755;

/** Changes the owner first, so that the previous owner cannot change the mode back. */
export async function setOwner({ path }: Pinned, { uid, gid }: FileOwner, mode: number): Promise<void> {
  await chown(path, uid, gid);
  await chmod(path, mode);
}

/**
 * Makes a user the sole writer of everything in a directory that root has taken. Each directory is taken before it is
 * read and handed over after its entries, so a crash never leaves one that looks complete. Symbolic links are not
 * followed. Throws for a file with hard links.
 */
export async function giveEntries(top: Pinned, owner: FileOwner): Promise<void> {
  let entries = 0;
  const giveAll = async (directory: Pick<Pinned, 'path'>, depth: number): Promise<void> => {
    if (depth > DEPTH_LIMIT)
      throw new Error(`${await readlink(top.path)} is more than ${DEPTH_LIMIT} directories deep`);
    const above = Buffer.from(`${directory.path}/`);
    for (const own of readdirSync(directory.path, 'buffer')) {
      const entry = Buffer.concat([above, own]);
      entries += 1;
      if (entries > ENTRIES_LIMIT)
        throw new Error(`${await readlink(top.path)} has more than ${ENTRIES_LIMIT} entries`);
      // Use synchronous calls, and yield now and then. The thread pool is ten times slower, and requests may be
      // waiting.
      if (entries % ENTRIES_PER_TURN === 0) await nextTurn();
      const status = lstatSync(entry);
      if (status.isDirectory()) {
        using below = pinSync(entry);
        if (below === null) continue;
        // Keep the read bits, so that a crash does not lose them. The top directory blocks access meanwhile.
        chownSync(below.path, 0, owner.gid);
        chmodSync(below.path, status.mode & OWNER_WRITES);
        await giveAll(below, depth + 1);
      } else if (status.nlink !== 1) {
        const name = String(entry).slice(directory.path.length);
        throw new Error(`${await readlink(directory.path)}${name} has ${status.nlink} links`);
      } else if (!status.isSymbolicLink() && (status.mode & 0o022) !== 0) {
        chmodSync(entry, status.mode & 0o755);
      }
      lchownSync(entry, owner.uid, owner.gid);
    }
  };
  await giveAll(top, 1);
}
