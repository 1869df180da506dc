import { chownSync, lchownSync, lstatSync, readdirSync, type Stats } from 'node:fs';
import { readlink } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type Pinned, pinSync } from '@idunn/kernel/ownership';
import type { FileOwner } from '../files.ts';
import { ownersWithin, type RangeOwner } from './id-range.ts';
import { DEPTH_LIMIT, ENTRIES_LIMIT, ENTRIES_PER_TURN } from './tree.ts';

type Top = Pick<Pinned, 'path' | 'status'>;

const isSameOwner = (one: FileOwner, other: FileOwner): boolean => one.uid === other.uid && one.gid === other.gid;

const entriesIn = ({ path }: Pick<Pinned, 'path'>): readonly Buffer[] =>
  readdirSync(path, 'buffer').map((name) => Buffer.concat([Buffer.from(`${path}/`), name]));

/** Whether a directory and a sample of its entries lie in the range. A shift changes the directory last. */
export function isShifted(top: Top, runs: RangeOwner): boolean {
  const within = ownersWithin(runs);
  const fits = (status: Stats | undefined): boolean => status === undefined || isSameOwner(status, within(status));
  const sample = entriesIn(top).slice(0, ENTRIES_PER_TURN);
  return fits(top.status) && sample.every((entry) => fits(lstatSync(entry, { throwIfNoEntry: false })));
}

/** Moves the owner of one file or directory into the range. */
export function shiftOwner({ path, status }: Top, runs: RangeOwner): void {
  const { uid, gid } = ownersWithin(runs)(status);
  if (!isSameOwner(status, { uid, gid })) chownSync(path, uid, gid);
}

/**
 * Moves the owners of a tree into a range, and keeps the modes. It follows no link and is safe to repeat. The kernel
 * takes the setuid bit from each file that changes its owner.
 */
export async function shiftOwners(top: Top, runs: RangeOwner): Promise<void> {
  await changeOwnersBelow(top, ownersWithin(runs));
  shiftOwner(top, runs);
}

/** Gives each entry below a directory the owner that `within` chooses. Programs may change the tree meanwhile. */
export async function changeOwnersBelow(top: Top, within: (owner: FileOwner) => FileOwner): Promise<void> {
  let entries = 0;
  const shiftAll = async (directory: Top, depth: number): Promise<void> => {
    for (const entry of entriesIn(directory)) {
      if (++entries > ENTRIES_LIMIT || depth > DEPTH_LIMIT) {
        throw new Error(`${await readlink(top.path)} has over ${ENTRIES_LIMIT} entries or ${DEPTH_LIMIT} levels`);
      }
      if (entries % ENTRIES_PER_TURN === 0) await nextTurn();
      const status = lstatSync(entry, { throwIfNoEntry: false });
      if (status === undefined) continue;
      using below = status.isDirectory() ? pinSync(entry) : null;
      if (below?.status.isDirectory() === true) await shiftAll(below, depth + 1);
      const owner = within(status);
      if (isSameOwner(status, owner)) continue;
      // Refuse a root-owned file with hard links, because its other name may be that of a system file.
      if (status.uid === 0 && !status.isDirectory() && status.nlink !== 1) {
        const name = String(entry).slice(directory.path.length);
        throw new Error(`${await readlink(directory.path)}${name} has ${status.nlink} links`);
      }
      lchownSync(entry, owner.uid, owner.gid);
    }
  };
  await shiftAll(top, 1);
}
