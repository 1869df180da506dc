import { chmod, lchown, lstat, readdir, stat } from 'node:fs/promises';
import { atOnce, FILES_AT_ONCE } from '@idunn/release';
import type { StepUser } from '../runner/step-user.ts';
import { STEP_USER } from './places.ts';

const SLASH = Buffer.from('/');

/**
 * Gives a part of the stage to the user that steps run as, links themselves included and never what they lead to. No
 * process of a step lives meanwhile; the directories above are Idunn's alone, so that nobody else of that user can
 * come near.
 */
export async function giveToSteps(path: string, user: StepUser = STEP_USER): Promise<void> {
  await give(Buffer.from(path), user);
}

async function give(path: Buffer, user: StepUser): Promise<void> {
  const found = await lstat(path);
  if (found.isDirectory()) {
    const entries = await readdir(path, { encoding: 'buffer', withFileTypes: true });
    const below = ({ name }: { readonly name: Buffer }): Promise<void> =>
      give(Buffer.concat([path, SLASH, name]), user);
    await atOnce(
      FILES_AT_ONCE,
      entries.filter((entry) => !entry.isDirectory()),
      below,
    );
    for (const entry of entries) if (entry.isDirectory()) await below(entry);
  }
  // A hard link to something else on the disk would carry it along; a checkout makes none.
  if (found.uid !== user.uid && (found.isDirectory() || found.nlink === 1)) {
    await lchown(path, user.uid, user.gid);
  }
}

/** Lets steps read what stays the authority's: the pinned inputs. */
export const showToSteps = (directory: string): Promise<void> => chmod(directory, 0o755);

/** Lets others pass through a directory of the daemon's without seeing what is in it. */
export async function letThrough(directory: string): Promise<void> {
  const { mode } = await stat(directory);
  if ((mode & 0o011) !== 0o011) await chmod(directory, (mode & 0o7777) | 0o011);
}
