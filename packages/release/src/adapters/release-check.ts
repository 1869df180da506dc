import { createHash } from 'node:crypto';
import { lstatSync, readdirSync } from 'node:fs';
import { chmod, lstat, mkdir, readdir, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { hasSqliteHeader } from '@idunn/kernel/ownership';
import { absentAsNull } from './files.ts';
import { giveWay } from './give-way.ts';

/** For each path, the metadata that the kernel changes on every write. No program can set a ctime back. */
export type Stamps = ReadonlyMap<string, string>;

/** Returns the stamps of every file under `root` and of its direct subdirectories. Reads no file content. */
export async function stampsOf(root: string): Promise<Stamps> {
  const stamps = new Map<string, string>();
  const directories = [''];
  for (const directory of directories) {
    for (const entry of unlessGone(() => readdirSync(`${root}/${directory}`, { withFileTypes: true })) ?? []) {
      const path = `${directory}${entry.name}`;
      if (entry.isDirectory()) {
        directories.push(`${path}/`);
        if (directory === '') stamps.set(path, 'directory');
      } else {
        const stats = unlessGone(() => lstatSync(`${root}/${path}`));
        stamps.set(path, stats === null ? 'gone' : `${stats.ino}:${stats.size}:${stats.ctimeMs}`);
      }
      await giveWay();
    }
  }
  return stamps;
}

/** A running program may delete files that it added. */
function unlessGone<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    return absentAsNull(error);
  }
}

export function fingerprintOf(stamps: Stamps, paths: readonly string[] = [...stamps.keys()]): string {
  const lines = paths.toSorted().map((path) => `${path}\0${stamps.get(path)}\0`);
  return createHash('sha256').update(lines.join('')).digest('hex');
}

/**
 * Returns the first of these files that is a SQLite database. A program that started without it would create an empty
 * one.
 */
export async function databaseAmong(root: string, paths: readonly string[]): Promise<string | null> {
  for (const path of paths.filter((one) => /\.(?:db|sqlite3?)$/.test(one))) {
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
