// Detects directories that other users cannot enter, and chooses a place for services' files that they can reach.

import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { shortDigest } from '@idunn/kernel';

const OTHERS_PASS = 0o001;

/** The highest directory on a path that other users cannot traverse, such as `/root`. `null` if there is none. */
export async function closedDirectory(path: string): Promise<string | null> {
  const above = dirname(path) === path ? null : await closedDirectory(dirname(path));
  if (above !== null) return above;
  const status = await stat(path).catch(() => null);
  return status?.isDirectory() === true && (status.mode & OTHERS_PASS) === 0 ? path : null;
}

/**
 * A root daemon's services run as other users, who cannot reach a fleet below a directory such as /root. Returns where
 * their files go in that case, and otherwise `null`.
 */
export const openDirectoryOf = async (fleet: string, isRoot: boolean): Promise<string | null> =>
  isRoot && (await closedDirectory(fleet)) ? `/var/lib/idunn-${shortDigest(fleet)}` : null;

/** The directory to pass to `stateRootOf`. */
export const dataDirectoryOf = async (fleet: string, isRoot: boolean): Promise<string> =>
  (await openDirectoryOf(fleet, isRoot)) ?? fleet;
