import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isErrno, messageOf } from '@idunn/kernel';
import { namesIn } from '../../system/files.ts';
import type { BackupManifest } from './manifest.ts';

const ENDING = '.tar.gz';

export interface BackupFile {
  readonly file: string;
  readonly bytes: number;
  readonly manifest: BackupManifest;
}

export interface BackupListing {
  /** Newest first. */
  readonly backups: readonly BackupFile[];
  /** Files with the name of a backup and without a manifest. */
  readonly unreadable: readonly { readonly file: string; readonly because: string }[];
}

/** Names of one target sort by time. They have no colon, which tar and scp would read as a host. */
export const fileNameOf = ({ target, takenAt, kind }: Pick<BackupManifest, 'target' | 'takenAt' | 'kind'>): string =>
  `${target}_${takenAt.replaceAll(':', '-')}_${kind}${ENDING}`;

/** The backups of a target in a directory, by their manifests alone. Throws if the directory cannot be read. */
export async function listBackups(directory: string, target: string): Promise<BackupListing> {
  const backups: BackupFile[] = [];
  const unreadable: { file: string; because: string }[] = [];
  const names = (await namesIn(directory)).filter((name) => name.startsWith(`${target}_`) && name.endsWith(ENDING));
  for (const file of names.map((name) => join(directory, name))) {
    try {
      backups.push(await backupAt(file));
    } catch (error) {
      if (!isErrno(error, 'ENOENT')) unreadable.push({ file, because: messageOf(error) });
    }
  }
  const timeOf = ({ manifest }: BackupFile): number => Date.parse(manifest.takenAt);
  return { backups: backups.toSorted((a, b) => timeOf(b) - timeOf(a)), unreadable };
}

/** Throws unless the path is a regular file with a manifest. */
export async function backupAt(file: string): Promise<BackupFile> {
  const status = await stat(file);
  if (!status.isFile()) throw new Error('it is not a regular file');
  const { readManifest } = await import('./read-archive.ts');
  return { file, bytes: status.size, manifest: await readManifest(file) };
}
