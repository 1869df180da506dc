import { lchownSync, lstatSync, readdirSync } from 'node:fs';
import { chmod, stat } from 'node:fs/promises';
import { giveWay } from '@idunn/release';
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
  await giveWay();
  const found = lstatSync(path);
  if (found.isDirectory()) {
    for (const name of readdirSync(path, 'buffer')) await give(Buffer.concat([path, SLASH, name]), user);
  }
  // A hard link to something else on the disk would carry it along; a checkout makes none.
  if (found.uid !== user.uid && (found.isDirectory() || found.nlink === 1)) {
    lchownSync(path, user.uid, user.gid);
  }
}

/** Lets steps read what stays the authority's: the pinned inputs. */
export const showToSteps = (directory: string): Promise<void> => chmod(directory, 0o755);

/** Lets others pass through a directory of the daemon's without seeing what is in it. */
export async function letThrough(directory: string): Promise<void> {
  const { mode } = await stat(directory);
  if ((mode & 0o011) !== 0o011) await chmod(directory, (mode & 0o7777) | 0o011);
}
