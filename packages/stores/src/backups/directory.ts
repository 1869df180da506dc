import { constants, copyFile, rm, stat, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isErrno, messageOf, syncToDisk } from '@idunn/kernel';
import { isDirectory, namesIn, removeEmpty } from '@idunn/system/files';
import { removeLinks } from '../exact/links/layers.ts';
import { syncDirectory } from '../sqlite-lease/claim-file.ts';
import { type BackupManifest, MANIFEST } from './manifest.ts';
import { isDeltaFile } from './parts/deltas/format.ts';
import { inParts, LINKED_LIST, LINKED_TREE, PART_LIST, PARTS_ENDING } from './parts/layout.ts';

const ENDING = '.tar.gz';
const UPLOADED_ENDING = `_uploaded${ENDING}`;

export interface BackupFile {
  /** The backup's path. A backup in parts is a directory, and its `bytes` include those that it shares with others. */
  readonly file: string;
  readonly bytes: number;
  readonly manifest: BackupManifest;
}

export interface BackupListing {
  /** The readable backups, newest first. */
  readonly backups: readonly BackupFile[];
  /** Files with the name of a backup and without a manifest. */
  readonly unreadable: readonly { readonly file: string; readonly because: string }[];
}

/**
 * The file name of a backup. Names of one target sort by time. They have no colon, which tar and scp would read as a
 * host.
 */
export const fileNameOf = ({ target, takenAt, kind }: Pick<BackupManifest, 'target' | 'takenAt' | 'kind'>): string =>
  `${target}_${takenAt.replaceAll(':', '-')}_${kind}${ENDING}`;

/**
 * The file name of an uploaded backup. It differs from every name of `fileNameOf`, so an upload replaces none of those
 * backups, and is neither pruned nor sent off-site.
 */
export const uploadedNameOf = ({ target, takenAt }: Pick<BackupManifest, 'target' | 'takenAt'>): string =>
  `${target}_${new Date(takenAt).toISOString().replaceAll(':', '-')}${UPLOADED_ENDING}`;

export const isUploadedBackup = (file: string): boolean => file.endsWith(UPLOADED_ENDING);

/** Whether a backup still has the name that Idunn gave it. */
export const hasOwnName = ({ file, manifest }: Omit<BackupFile, 'bytes'>): boolean =>
  [fileNameOf(manifest), inParts(fileNameOf(manifest))].includes(basename(file));

/** The backups of a target in a directory, by their manifests alone. Throws if the directory cannot be read. */
export async function listBackups(directory: string, target: string): Promise<BackupListing> {
  const backups: BackupFile[] = [];
  const unreadable: { file: string; because: string }[] = [];
  const names = (await namesIn(directory)).filter(
    (name) => name.startsWith(`${target}_`) && (name.endsWith(ENDING) || name.endsWith(PARTS_ENDING)),
  );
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

/** Describes the backup at a path. Throws unless the path is a backup with a manifest. */
export async function backupAt(file: string): Promise<BackupFile> {
  const bytes = await bytesOf(file);
  const { readManifest } = await import('./read-archive.ts');
  return { file, bytes, manifest: await readManifest(file) };
}

/** The size of a backup. Throws unless the path is a regular file, or the directory of a backup in parts. */
export async function bytesOf(file: string): Promise<number> {
  const status = await stat(file);
  if (status.isFile()) return status.size;
  const names = status.isDirectory() ? await namesIn(file) : [];
  if (!names.includes(PART_LIST)) throw new Error('it is not a regular file');
  const sizes = await Promise.all(names.map(async (name) => (await stat(join(file, name))).size));
  return sizes.reduce((sum, size) => sum + size, 0);
}

/**
 * Deletes a backup. Of one in parts it deletes the manifest first, so that what a crash leaves is listed as unreadable.
 */
export async function removeBackup(file: string): Promise<void> {
  if (!isDirectory(file)) return unlink(file);
  await unlink(join(file, MANIFEST));
  syncDirectory(file);
  const archives = (await namesIn(file)).filter((name) => name.endsWith(ENDING) || isDeltaFile(name));
  await removeLinks(join(file, LINKED_TREE));
  await rm(join(file, LINKED_LIST), { force: true });
  for (const name of [...archives, PART_LIST]) await unlink(join(file, name));
  await removeEmpty(file);
}

/** Copies a server's snapshot to the path `place` beside a new backup. Without a snapshot, it leaves nothing there. */
export async function placeSnapshot(snapshot: string | null, place: string): Promise<void> {
  // The backup's own name was free, so a file here can only be left from a deleted backup.
  await rm(place, { force: true });
  if (snapshot === null) return;
  await copyFile(snapshot, place, constants.COPYFILE_EXCL);
  await syncToDisk(place);
  await syncToDisk(dirname(place));
}
