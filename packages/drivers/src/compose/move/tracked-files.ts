// Decides which Git-tracked files in the old project's mounted folders are replaced by the release's versions.
import { createHash } from 'node:crypto';
import { lstat, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileChunks } from '@idunn/kernel/helper';
import { walk } from '../run/pinned.ts';
import { writeStored } from '../run/stored.ts';
import { fileDigest, type TrackedEntry, trackedAt } from '../run/tracked.ts';

export interface CopiedFiles {
  /** The data directory, with the copies in `files/`. */
  readonly data: string;
  readonly tree: string;
  /** The mounted paths of the tree. */
  readonly roots: readonly string[];
  /** Where the old project has its repository. */
  readonly checkout: string | null;
}

/**
 * A file that is unchanged since the server's Git checkout will be replaced by the release's version. A changed file
 * may contain data, so it is kept, as if a container had written it. Returns the kept files that differ from the
 * release.
 */
export async function adoptTrackedFiles({ data, tree, roots, checkout }: CopiedFiles): Promise<readonly string[]> {
  const index = checkout === null ? null : await readIndex(join(checkout, '.git/index'));
  const tracked = new Map((await Promise.all(roots.map((root) => trackedAt(tree, root)))).flatMap((one) => [...one]));
  const [paths, kept]: [[string, [TrackedEntry]][], string[]] = [[], []];
  for (const [path, wanted] of tracked) {
    await using there = await walk(data, join('files', path));
    if (!/^(?:file|executable):/.test(wanted) || !there.isWhole || there.found?.status.isFile() !== true) continue;
    const digest = await fileDigest(there.found.path);
    if (wanted.endsWith(digest)) continue;
    const isCheckedOut = index?.includes(await blobId(there.found.path, there.found.status.size)) === true;
    paths.push([path, [isCheckedOut ? `file:${digest}` : wanted]]);
    if (!isCheckedOut) kept.push(path);
  }
  await writeStored(join(data, 'files.json'), { paths }, { isCopy: false });
  return kept;
}

/**
 * Reads Git's index as raw bytes, which contain each file's id. Root must not run Git in a user's repository, because
 * its settings can name programs to run.
 */
const readIndex = async (file: string): Promise<Buffer | null> =>
  (await lstat(file).catch(() => null))?.isFile() === true ? readFile(file) : null;

async function blobId(file: string, size: number): Promise<Buffer> {
  const hash = createHash('sha1').update(`blob ${size}\0`);
  for await (const chunk of fileChunks(file)) hash.update(chunk);
  return hash.digest();
}
