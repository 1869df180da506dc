// Looks up paths in a project's checked-out tree, and mounts that tree for Compose.
import { lstatSync, readdirSync, readFileSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { emptied, isBelow, type Mount, readOnly } from '@idunn/system';
import { TREE_PATH } from '../names.ts';

/** The size limit of a file that Idunn reads. The largest real compose files have about 100 KiB. */
export const FILE_LIMIT_BYTES = 1_024 ** 2;

/** What Git has at a path of the tree. `outside` is a link that leads out of it, or a path through such a link. */
export type Tracked = 'file' | 'directory' | 'untracked' | 'outside';

export function trackedAt(tree: string, path: string): Tracked {
  const root = realpathSync(tree);
  // Walk up to the nearest path that exists, and check where it really leads.
  for (let ancestor = join(root, path); isBelow(ancestor, root); ancestor = dirname(ancestor)) {
    const real = orNull(() => realpathSync(ancestor));
    if (real !== null && !isBelow(real, root)) return 'outside';
    if (real !== null)
      return ancestor !== join(root, path) ? 'untracked' : statSync(real).isFile() ? 'file' : 'directory';
    // Check a dangling link too, because its target may be created later.
    const link = orNull(() => readlinkSync(ancestor));
    if (link !== null && (link.startsWith('/') || !isBelow(join(realpathSync(dirname(ancestor)), link), root)))
      return 'outside';
  }
  return 'outside';
}

/** The text of a tracked file; `null` if there is none, and `too-large` past the limit. */
export function trackedText(tree: string, path: string): { readonly text: string } | 'too-large' | null {
  if (trackedAt(tree, path) !== 'file') return null;
  const file = join(tree, path);
  return statSync(file).size > FILE_LIMIT_BYTES ? 'too-large' : { text: readFileSync(file, 'utf8') };
}

/**
 * Mounts the tree at `TREE_PATH`, and leaves room for extra files at the absolute paths `added`. A file cannot be added
 * to a read-only mount, so each directory above such a file is mounted entry by entry.
 */
export function treeMounts(tree: string, added: readonly string[], inTree = ''): readonly Mount[] {
  const [source, destination] = [join(tree, inTree), join(TREE_PATH, inTree)];
  if (added.includes(destination)) return [];
  const stats = lstatSync(source);
  if (stats.isSymbolicLink()) return [{ kind: 'link', target: readlinkSync(source), destination }];
  if (!stats.isDirectory() || !added.some((path) => isBelow(path, destination))) return [readOnly(destination, source)];
  return [emptied(destination), ...readdirSync(source).flatMap((name) => treeMounts(tree, added, join(inTree, name)))];
}

function orNull<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}
