import { chmod, lstat } from 'node:fs/promises';
import { pin, takeDirectory } from '@idunn/kernel/ownership';
import { isErrno } from '../errors.ts';
import { giveEntries, setOwner } from './tree.ts';
import type { RunsAs } from './words.ts';

/** Hands a private directory, and everything in it, to the user it is for. */
export async function giveTo(directory: string, owner: Pick<RunsAs, 'uid' | 'gid'>): Promise<void> {
  await using top = await pin(directory);
  if (top?.status.isDirectory() !== true) throw new Error(`${directory} is not a directory`);
  await takeDirectory(top);
  await giveEntries(top, owner);
  await setOwner(top, owner, 0o700);
}

/** Takes a directory back before the authority deletes in it: its user cannot exchange anything under our hands. */
export async function takeBack(directory: string): Promise<void> {
  if (process.geteuid?.() !== 0) return;
  await using top = await pin(directory);
  if (top?.status.isDirectory() === true) await takeDirectory(top);
}

/** A directory of ours that others pass through without seeing what is in it; only root has others. */
export async function letPass(directory: string): Promise<void> {
  if (process.geteuid?.() === 0) await chmod(directory, 0o711);
}

/** Whose a directory is; `null` when it is not there. */
export async function ownerOf(directory: string): Promise<number | null> {
  try {
    return (await lstat(directory)).uid;
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return null;
    throw error;
  }
}
