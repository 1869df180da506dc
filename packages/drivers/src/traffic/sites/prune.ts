import { readdir, rename, unlink } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { StaticPlan } from '@idunn/config';
import { removeOwnTree } from '@idunn/release';
import { isDirectory, namesIn } from '@idunn/system/files';
import { draftOf } from './directories.ts';
import { type EarlierAssets, MANIFEST, readFlip } from './layout.ts';
import { ownManifest, readLink } from './link.ts';

/**
 * Deletes only directories that this target created. Each is renamed first, so a flip never finds a half-deleted one. A
 * directory that is needed only for its old assets keeps just those.
 */
export async function pruneReleases(plan: StaticPlan, keep: readonly string[], nowMs: number): Promise<void> {
  const releaseRoot = resolve(plan.site.releaseRoot);
  const current = readLink(plan);
  const linked = current?.kind === 'release' ? current.directory : null;
  const earlier = linked === null ? [] : (readFlip(linked)?.earlier ?? []);
  const draft = draftOf(plan);
  await removeOwnTree(draft);
  for (const name of await namesIn(releaseRoot)) {
    const directory = join(releaseRoot, name);
    if (keep.includes(name) || directory === linked) continue;
    if (!isDirectory(directory) || ownManifest(plan, directory) === null) continue;
    const assets = earlier.filter((entry) => entry.directory === directory && entry.untilMs > nowMs);
    if (assets.length > 0) await deleteAllBut(directory, neededIn(directory, assets));
    else await rename(directory, draft).then(() => removeOwnTree(draft));
  }
}

/** The assets, their parent directories, and the manifest, which identifies the directory's owner. */
function neededIn(directory: string, assets: readonly EarlierAssets[]): ReadonlySet<string> {
  const needed = new Set([directory, join(directory, MANIFEST)]);
  for (const { artifact, files } of assets) {
    for (const [path] of files) {
      for (let at = join(directory, artifact, path); !needed.has(at); at = dirname(at)) needed.add(at);
    }
  }
  return needed;
}

async function deleteAllBut(directory: string, needed: ReadonlySet<string>): Promise<void> {
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) await (needed.has(path) ? deleteAllBut(path, needed) : removeOwnTree(path));
    else if (!needed.has(path)) await unlink(path);
  }
}
