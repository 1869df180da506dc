import { chmod, lstat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { pin, takeDirectory } from '@idunn/kernel/ownership';
import { isErrno } from '../errors.ts';
import { isClosed } from './modes.ts';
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

/** Refuses a path which the user cannot reach, and names the directory that stops it. */
export async function checkPassable(path: string, runs: RunsAs): Promise<Outcome<'passable'>> {
  for (let at = dirname(path); ; at = dirname(at)) {
    if (await isClosed(at, runs)) {
      return refused(
        refusal('workload-path-closed', `User ${runs.uid} cannot pass through ${at} on the way to ${path}.`),
      );
    }
    if (at === '/') return ok('passable');
  }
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
