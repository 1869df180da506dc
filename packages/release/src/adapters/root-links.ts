// A service can keep its releases and caches in roots of its own. Symlinks in the `.roots` folders of the fleet's
// directories record where those are.

import { existsSync, lstatSync, readdirSync, readlinkSync } from 'node:fs';
import { chmod, mkdir, symlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { namesIfDirectory, syncPath, unlessAbsent } from './files.ts';

/** The roots that take the place of the fleet's cache directory. */
export type CacheKind = 'source' | 'cache' | 'output';

/** Where one of the fleet's directories keeps its links into the roots of services. */
export const rootLink = (directory: string, name = ''): string => join(directory, '.roots', name);

export const rootLinksIn = (directory: string): Promise<readonly string[]> => namesIfDirectory(rootLink(directory));

/** Where a link leads, or `null` if there is none. Programs and sandboxes get that path, and never the link's. */
export const followLink = (link: string): string | null =>
  lstatSync(link, { throwIfNoEntry: false }) === undefined ? null : unlessAbsent(() => readlinkSync(link));

/** The folders that services have in their roots, also those that no binding names any more. */
export const foldersInRoots = (releases: string): readonly string[] =>
  (unlessAbsent(() => readdirSync(rootLink(releases))) ?? [])
    .filter((name) => name.includes('.'))
    .flatMap((name) => followLink(rootLink(releases, name)) ?? []);

/** Makes a link durably, unless it exists. */
export async function makeLink(link: string, to: string): Promise<void> {
  if (followLink(link) !== null) return;
  await mkdir(dirname(link), { recursive: true, mode: 0o700 });
  await symlink(to, link);
  for (const directory of [dirname(link), dirname(dirname(link))]) await syncPath(directory);
}

/** Creates a path's missing directories so that the users of steps and programs can enter them, whatever the umask. */
export async function makeFolder(path: string): Promise<void> {
  if (existsSync(path)) return;
  await makeFolder(dirname(path));
  await mkdir(path, { recursive: true });
  await chmod(path, 0o711);
  await syncPath(dirname(path));
}

/** Maps a directory of the fleet's cache, such as `CACHE/stages`, to the one that holds this target's files. */
export const inRoot = (directory: string, kind: CacheKind, target: string): string =>
  join(followLink(rootLink(dirname(directory), `${target}.${kind}`)) ?? dirname(directory), basename(directory));

/** A directory of the fleet's cache, and those that take its place for some target. */
export async function inEveryRoot(directory: string, kind: CacheKind): Promise<readonly string[]> {
  const names = (await rootLinksIn(dirname(directory))).filter((name) => name.endsWith(`.${kind}`));
  return [directory, ...names.map((name) => inRoot(directory, kind, basename(name, `.${kind}`)))];
}

export async function namesInEveryRoot(directory: string, kind: CacheKind): Promise<readonly string[]> {
  return (await Promise.all((await inEveryRoot(directory, kind)).map(namesIfDirectory))).flat();
}
