import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Directories } from '@idunn/release';
import type { BackupLocation } from './port.ts';

export const backupDirectory = ({ state }: Directories, { target, backupRoot }: BackupLocation): string =>
  backupRoot ?? join(state, 'backups', target);

/**
 * Returns the directory for a new backup. Idunn creates only its own, because a missing `backupRoot` may be a disk that
 * is not mounted. If the directory is missing, the driver reports that when it writes there.
 */
export async function prepareBackupDirectory(directories: Directories, location: BackupLocation): Promise<string> {
  const directory = backupDirectory(directories, location);
  if (location.backupRoot === undefined) await mkdir(directory, { recursive: true, mode: 0o700 }).catch(() => {});
  return directory;
}

/** The same, in the form that the drivers take. */
export const directoryFinder = (directories: Directories) => (target: string, backupRoot?: string) =>
  prepareBackupDirectory(directories, { target, ...(backupRoot !== undefined && { backupRoot }) });
