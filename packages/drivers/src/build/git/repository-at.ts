import { lstat, readFile, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';

/** The suffixes that Git appends to an origin's path to find its data, in the order in which it tries them. */
const PLACES = ['/.git', '', '.git/.git', '.git'] as const;
/** The entries that git requires in a repository directory. */
const PARTS = ['HEAD', 'objects', 'refs'] as const;
/** A git pointer file holds one path. A longer file is not followed. */
const POINTER_LIMIT_BYTES = 8_192;

export interface FoundRepository {
  /** The directory with Git's data. */
  readonly repository: string;
  /** Every directory that git enters: a linked worktree, or a submodule, has its data elsewhere. */
  readonly entered: readonly string[];
  /** True if every path that determines what is read belongs to a trusted owner. */
  readonly trusted: boolean;
}

/** The repository that git would read for a local origin, or `null` if none can be inspected. */
export async function repositoryAt(origin: string, owners: ReadonlySet<number>): Promise<FoundRepository | null> {
  for (const place of PLACES) {
    const path = `${resolve(origin)}${place}`;
    const kind = await kindOf(path);
    if (kind === null) continue;
    const trusted =
      (await isOwnedBy(path, owners)) && (!path.endsWith('/.git') || (await isOwnedBy(dirname(path), owners)));
    if (kind === 'repository') return { repository: path, entered: [path], trusted };
    // Do not follow a pointer file of an untrusted owner.
    if (!trusted) return { repository: path, entered: [dirname(path)], trusted };
    return followPointer(path, owners).catch(() => null);
  }
  return null;
}

async function kindOf(path: string): Promise<'repository' | 'pointer' | null> {
  const stats = await stat(path).catch(() => null);
  if (stats?.isFile() === true) return 'pointer';
  const parts = await Promise.all(PARTS.map((part) => lstat(join(path, part)).catch(() => null)));
  return stats?.isDirectory() === true && parts.every((part) => part !== null) ? 'repository' : null;
}

/** Follows a `.git` file: `gitdir:` gives a directory, whose `commondir` may lead to the data that worktrees share. */
async function followPointer(pointer: string, owners: ReadonlySet<number>): Promise<FoundRepository | null> {
  const [, directory] = /^gitdir: (.+)$/.exec((await readPointer(pointer)) ?? '') ?? [];
  if (directory === undefined) return null;
  const gitDirectory = resolve(dirname(pointer), directory);
  if (!(await isOwnedBy(gitDirectory, owners)))
    return { repository: gitDirectory, entered: [dirname(pointer), gitDirectory], trusted: false };
  const commonDirectory = resolve(gitDirectory, (await readPointer(join(gitDirectory, 'commondir'))) ?? '.');
  const trusted = await isOwnedBy(commonDirectory, owners);
  return { repository: commonDirectory, entered: [dirname(pointer), gitDirectory, commonDirectory], trusted };
}

async function readPointer(file: string): Promise<string | null> {
  const stats = await stat(file).catch(() => null);
  if (stats?.isFile() !== true || stats.size > POINTER_LIMIT_BYTES) return null;
  return (await readFile(file, 'utf8')).replace(/[\r\n]+$/, '');
}

/** For a symlink, both the link and its target must belong to one of the owners. */
async function isOwnedBy(path: string, owners: ReadonlySet<number>): Promise<boolean> {
  return (await Promise.all([lstat(path), stat(path)])).every(({ uid }) => owners.has(uid));
}
