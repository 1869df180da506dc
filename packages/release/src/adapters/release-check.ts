import { lstatSync, readdirSync, readlinkSync, type Stats } from 'node:fs';
import { chmod, lstat, mkdir, readdir, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ArtifactFile, SealedRelease } from '@idunn/config';
import { DATABASE_NAME, hasSqliteHeader } from '@idunn/kernel/ownership';
import { unreadAsFalse } from './artifact-files.ts';
import { absentAsNull, unlessAbsent } from './files.ts';
import type { Fingerprints } from './fingerprints.ts';
import { eachInTurn, giveWay } from './give-way.ts';
import { filesByName } from './install-files.ts';
import { documentsOf } from './release-record.ts';

/** A sealed file that is not as it was sealed. */
export interface Damage {
  readonly name: string;
  readonly how: 'is missing' | 'differs';
  /** Another release has the same inode, so the write may have come from there. */
  readonly isShared: boolean;
}

/** Compares a release's directory with its files (I2). Reads a file only if its fingerprint does not prove it. */
export async function compareFiles(
  root: string,
  release: SealedRelease,
  known: Fingerprints,
): Promise<{ readonly damaged: readonly Damage[]; readonly added: readonly string[] }> {
  const { files, directories } = await namesIn(root, new Set(release.artifacts.map(({ id }) => id)));
  const damaged: Damage[] = release.artifacts
    .filter(({ id, kind }) => kind === 'directory' && !directories.has(id))
    .map(({ id }) => ({ name: id, how: 'is missing', isShared: false }));
  const unproven: (readonly [string, ArtifactFile, Stats])[] = [];
  await eachInTurn(filesByName(release), ([name, file]) => {
    const found = files.delete(name) ? unlessAbsent(() => lstatSync(`${root}/${name}`)) : null;
    if (found === null) damaged.push({ name, how: 'is missing', isShared: false });
    else if (!known.proves(found, file)) unproven.push([name, file, found]);
  });
  for (const [name, file, found] of unproven) {
    await giveWay();
    const isIntact =
      file.link === undefined
        ? await known.reads(`${root}/${name}`, found, file).catch(unreadAsFalse)
        : found.isSymbolicLink() && readlinkSync(`${root}/${name}`) === file.link;
    if (!isIntact) damaged.push({ name, how: 'differs', isShared: found.nlink > 1 });
  }
  for (const name of documentsOf(release)) files.delete(name);
  return { damaged, added: [...files] };
}

/**
 * Lists a release's files and directories, without following links. A top-level directory that is not an artifact
 * counts as one file, because it is set aside as a whole.
 */
async function namesIn(root: string, artifacts: ReadonlySet<string>) {
  const files = new Set<string>();
  const directories = new Set(['']);
  await eachInTurn(directories, (directory) => {
    // A running program may delete directories that it added.
    for (const entry of unlessAbsent(() => readdirSync(`${root}/${directory}`, { withFileTypes: true })) ?? []) {
      const name = directory === '' ? entry.name : `${directory}/${entry.name}`;
      (entry.isDirectory() && (directory !== '' || artifacts.has(name)) ? directories : files).add(name);
    }
  });
  return { files, directories };
}

/**
 * Returns the first of these files that is a SQLite database. A program that started without it would create an empty
 * one.
 */
export async function databaseAmong(root: string, paths: readonly string[]): Promise<string | null> {
  for (const path of paths.filter((one) => DATABASE_NAME.test(one))) {
    if (await hasSqliteHeader(join(root, path))) return path;
  }
  return null;
}

/**
 * Moves files out of a release into a new directory under `batches`, and returns that directory. The files may be user
 * data.
 */
export async function setAside(root: string, paths: readonly string[], batches: string): Promise<string> {
  await mkdir(batches, { recursive: true, mode: 0o700 });
  const earlier = (await readdir(batches))
    .filter((name) => /^\d+$/.test(name))
    .map(Number)
    .toSorted((a, b) => a - b);
  const batch = join(batches, `${(earlier.at(-1) ?? 0) + 1}`);
  for (const [directory, inside] of Map.groupBy(paths, dirname)) {
    await mkdir(join(batch, directory), { recursive: true, mode: 0o700 });
    const stats = await lstat(join(root, directory)).catch(absentAsNull);
    if (stats?.isDirectory() !== true) continue;
    await chmod(join(root, directory), stats.mode | 0o200);
    try {
      for (const path of inside) await rename(join(root, path), join(batch, path)).catch(absentAsNull);
    } finally {
      await chmod(join(root, directory), stats.mode);
    }
  }
  return batch;
}
