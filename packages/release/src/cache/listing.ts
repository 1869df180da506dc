import { lutimesSync, mkdirSync } from 'node:fs';
import { lstat, readlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ArtifactFile } from '@idunn/config';
import { digestBytes, isWithin } from '@idunn/kernel';
import { copyOne, unreadAsFalse } from '../adapters/artifact-files.ts';
import { atOnce, FILES_AT_ONCE } from '../adapters/at-once.ts';
import { absentAsNull, digestFile, readSmall } from '../adapters/files.ts';
import { eachInTurn, giveWay } from '../adapters/give-way.ts';
import type { StageFiles } from '../adapters/stage-files.ts';
import { type Walked, walk } from '../adapters/walk.ts';

/**
 * A part of a tree, listed by content. Paths are relative to the tree's root. A directory comes before its contents.
 */
export interface TreeListing {
  readonly directories: readonly string[];
  readonly files: readonly ArtifactFile[];
}

/** Removes the paths that are nested in another path. */
export const outermost = (paths: readonly string[]): readonly string[] =>
  [...new Set(paths)].filter((path) => !paths.some((top) => top !== path && isWithin(path, top))).toSorted();

/**
 * Returns the first ancestor of a path that is not a directory. A link there could point anywhere on the host (I11).
 */
export async function obstacleAbove(tree: string, path: string): Promise<string | null> {
  const parent = dirname(path);
  if (parent === '.') return null;
  const higher = await obstacleAbove(tree, parent);
  if (higher !== null) return higher;
  const stats = await lstat(join(tree, parent)).catch(absentAsNull);
  return stats === null || stats.isDirectory() ? null : parent;
}

/** Lists the entry at a path of the tree, and everything under it. Links are not followed. */
export async function entriesAt(tree: string, path: string): Promise<readonly Walked[]> {
  const stats = await lstat(join(tree, path)).catch(absentAsNull);
  if (stats === null) return [];
  if (stats.isSymbolicLink()) return [{ kind: 'link', path, target: await readlink(join(tree, path)) }];
  if (stats.isFile()) return [{ kind: 'file', path, bytes: stats.size, executable: (stats.mode & 0o100) !== 0 }];
  if (!stats.isDirectory()) return [{ kind: 'other', path }];
  const below = await walk(join(tree, path));
  return [{ kind: 'directory', path }, ...below.map((entry) => ({ ...entry, path: `${path}/${entry.path}` }))];
}

/** Digests the entries. Skips sockets, pipes and devices. */
export async function listingOf(tree: string, entries: readonly Walked[]): Promise<TreeListing> {
  const files: ArtifactFile[] = [];
  await atOnce(FILES_AT_ONCE, entries, async (entry) => {
    const { path } = entry;
    if (entry.kind === 'link') {
      const link = entry.target;
      files.push({ path, digest: digestBytes(link), bytes: Buffer.byteLength(link), executable: false, link });
    }
    if (entry.kind !== 'file') return;
    await giveWay();
    const small = readSmall(join(tree, path));
    const digest = small === null ? await digestFile(join(tree, path), entry.bytes) : digestBytes(small);
    files.push({ path, digest, bytes: entry.bytes, executable: entry.executable });
  });
  return {
    directories: entries.flatMap(({ kind, path }) => (kind === 'directory' ? path : [])),
    files: files.toSorted((left, right) => (left.path < right.path ? -1 : 1)),
  };
}

/**
 * Copies exactly the listed files, makes them writable, and verifies each against its digest. Returns whether all
 * matched. All files get the same timestamp, because npm distrusts and make rebuilds any file that looks newer than the
 * others. With `staged`, spare files of the last stage are moved instead, and every file is fingerprinted.
 */
export async function copyListing(
  from: string,
  to: string,
  listing: TreeListing,
  nowMs: number,
  staged?: StageFiles,
): Promise<boolean> {
  const { directories, files } = listing;
  const neededDirectories = new Set([...directories, ...files.map((file) => dirname(file.path))]);
  await eachInTurn(neededDirectories, (path) => mkdirSync(`${to}/${path}`, { recursive: true, mode: 0o755 }));
  const setTime = (path: string): void => lutimesSync(`${to}/${path}`, nowMs / 1_000, nowMs / 1_000);
  let allMatch = true;
  await atOnce(FILES_AT_ONCE, files, async (file) => {
    const destination = `${to}/${file.path}`;
    if (staged?.hasSpare(file) === true) await giveWay();
    if (
      staged?.moves(file, destination) ||
      (await copyOne(join(from, file.path), destination, file, 'writable').catch(unreadAsFalse))
    ) {
      setTime(file.path);
      staged?.note(file, destination);
    } else allMatch = false;
  });
  await eachInTurn(directories, setTime);
  return allMatch;
}
