import { chmod, lstat } from 'node:fs/promises';
import { isErrno } from '@idunn/kernel';
import { pin, takeDirectory } from '@idunn/kernel/ownership';
import type { RunsAs } from './setpriv.ts';
import { shiftOwners } from './shift.ts';
import { giveEntries, setOwner } from './tree.ts';

/** Hands a private directory, and everything in it, to the user it is for. */
export async function giveTo(directory: string, owner: Pick<RunsAs, 'uid' | 'gid' | 'range'>): Promise<void> {
  await using top = await pin(directory);
  if (top?.status.isDirectory() !== true) throw new Error(`${directory} is not a directory`);
  await takeDirectory(top);
  if (owner.range === undefined) await giveEntries(top, owner);
  else await shiftOwners(top, { ...owner, range: owner.range });
  await setOwner(top, owner, 0o700);
}

/** Makes root the owner of a directory before Idunn deletes in it, so that its user cannot swap entries meanwhile. */
export async function takeBack(directory: string): Promise<void> {
  if (process.geteuid?.() !== 0) return;
  await using top = await pin(directory);
  if (top?.status.isDirectory() === true) await takeDirectory(top);
}

/** Lets other users traverse a directory without listing it. Only a root daemon has other users. */
export async function letPass(directory: string): Promise<void> {
  if (process.geteuid?.() === 0) await chmod(directory, 0o711);
}

/** A directory's owner; `null` if it is missing. */
export async function ownerOf(directory: string): Promise<number | null> {
  try {
    return (await lstat(directory)).uid;
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return null;
    throw error;
  }
}
