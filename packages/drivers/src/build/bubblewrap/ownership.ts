import { lchownSync, lstatSync, readdirSync } from 'node:fs';
import { chmod, stat } from 'node:fs/promises';
import { giveWay, type RunRequest } from '@idunn/release';
import { STEP_USER } from '@idunn/system';
import type { StepUser } from '../runner/step-user.ts';

/** A tool's cache begins at most this deep, as in `.local/share/pnpm/store`. */
const CACHE_DEPTH = 4;
const SLASH = Buffer.from('/');

type ChangeOwner = NonNullable<RunRequest['changeOwner']>;
const changeOwner: ChangeOwner = (path, { uid, gid }) => lchownSync(path, uid, gid);

/**
 * Changes the owner of part of the stage to the steps' user. Changes symlinks themselves, never their targets. No step
 * process runs meanwhile. Only Idunn can enter the parent directories, so no other process of that user can interfere.
 */
export async function giveToSteps(
  path: string,
  user: StepUser = STEP_USER,
  change: ChangeOwner = changeOwner,
): Promise<void> {
  await changeOwners(Buffer.from(path), user, change);
}

/**
 * Gives a step's home to the steps' user. The search is shallow, because Idunn adds only whole caches and their parent
 * directories. Steps created everything else, so their user already owns it.
 */
export const giveHome = (path: string, user: StepUser = STEP_USER): Promise<void> =>
  changeOwners(Buffer.from(path), user, changeOwner, CACHE_DEPTH);

/** Changes owners recursively. Below `depth`, it skips the content of directories that the user already owns. */
async function changeOwners(path: Buffer, user: StepUser, change: ChangeOwner, depth = Infinity): Promise<void> {
  await giveWay();
  const stats = lstatSync(path);
  if (stats.isDirectory() && (depth > 0 || stats.uid !== user.uid)) {
    for (const name of readdirSync(path, 'buffer'))
      await changeOwners(Buffer.concat([path, SLASH, name]), user, change, depth - 1);
  }
  // Skip hard links, which would also change the owner of a file elsewhere on the disk. A checkout creates none.
  if (stats.uid !== user.uid && (stats.isDirectory() || stats.nlink === 1)) {
    change(path, user);
  }
}

/** Lets steps read the pinned inputs, which Idunn still owns. */
export const showToSteps = (directory: string): Promise<void> => chmod(directory, 0o755);

/** Lets other users traverse a directory of the daemon without listing it. */
export async function letThrough(directory: string): Promise<void> {
  const { mode } = await stat(directory);
  if ((mode & 0o011) !== 0o011) await chmod(directory, (mode & 0o7777) | 0o011);
}
