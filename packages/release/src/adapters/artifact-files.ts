import { constants } from 'node:fs';
import { chmod, copyFile, lstat, mkdir, readlink, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ArtifactFile, SealedArtifact } from '@idunn/config';
import { digestBytes } from '@idunn/kernel';
import { atOnce, FILES_AT_ONCE } from './at-once.ts';
import type { DigestMemo } from './digest-memo.ts';
import { absentAsNull, digestFile, readSmall, writeSmall } from './files.ts';
import { giveWay } from './give-way.ts';
import { walk } from './walk.ts';
import { looksAsSealed } from './windows-tree.ts';

/**
 * Copies exactly the files that the artifact lists, and verifies each while copying. Returns the first path that
 * differs from its sealed record, or `null` if all match.
 */
export async function copyArtifact(from: string, to: string, artifact: SealedArtifact): Promise<string | null> {
  const directories = new Set(artifact.kind === 'directory' ? [to] : []);
  for (const { path } of artifact.files) {
    for (let parent = dirname(join(to, path)); parent.length > to.length; parent = dirname(parent))
      directories.add(parent);
  }
  for (const path of [...directories].toSorted()) await mkdir(path, { recursive: true, mode: 0o700 });
  let altered: string | null = null;
  await atOnce(FILES_AT_ONCE, artifact.files, async (file) => {
    const isIntact = await copyOne(join(from, file.path), join(to, file.path), file).catch(absentAsNull);
    if (isIntact !== true) altered ??= file.path === '' ? artifact.id : `${artifact.id}/${file.path}`;
  });
  return altered;
}

/** Copies one file and checks the digest of the copy, so the installed bytes are the sealed bytes (I2). */
export async function copyOne(from: string, to: string, file: ArtifactFile, as?: 'writable'): Promise<boolean> {
  if (file.link !== undefined) {
    await symlink(file.link, to);
    return true;
  }
  const mode = (file.executable ? 0o555 : 0o444) | (as === 'writable' ? 0o200 : 0);
  await giveWay();
  const bytes = readSmall(from);
  if (bytes === null) {
    await copyFile(from, to, constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE);
    await chmod(to, mode);
    return (await digestFile(to)) === file.digest;
  }
  if (digestBytes(bytes) !== file.digest) return false;
  writeSmall(to, bytes, mode);
  return true;
}

/**
 * An error handler that returns `false` if the file is gone, or became a link or a directory. Other errors are thrown.
 */
export function unreadAsFalse(error: NodeJS.ErrnoException): false {
  if (error.code !== 'ELOOP' && error.code !== 'EISDIR') absentAsNull(error);
  return false;
}

/**
 * Describes the first difference between an installed artifact and its record. Returns `null` if every byte is as
 * sealed (F13).
 */
export async function artifactDifference(
  path: string,
  artifact: SealedArtifact,
  digests: DigestMemo,
): Promise<string | null> {
  const stat = await lstat(path).catch(absentAsNull);
  if (stat === null) return `${artifact.id} is missing`;
  const onDisk = stat.isDirectory() ? (await walk(path)).filter(({ kind }) => kind !== 'directory') : [{ path: '' }];
  const unlisted = new Set(onDisk.map((entry) => entry.path));
  for (const file of artifact.files) {
    const name = file.path === '' ? artifact.id : `${artifact.id}/${file.path}`;
    if (!unlisted.delete(file.path)) return `${name} is missing`;
    if (await differs(join(path, file.path), file, digests)) return `${name} differs`;
  }
  const [extra] = unlisted;
  return extra === undefined ? null : `${artifact.id}/${extra} does not belong to it`;
}

async function differs(path: string, file: ArtifactFile, digests: DigestMemo): Promise<boolean> {
  const stat = await lstat(path);
  if (file.link !== undefined) return !stat.isSymbolicLink() || (await readlink(path)) !== file.link;
  if (!looksAsSealed(stat, file)) return true;
  return (await digests.digest(path)) !== file.digest;
}
