import { lstat, readFile } from 'node:fs/promises';
import { basename, isAbsolute, join } from 'node:path';
import { isWithin, whyInstallReadsSource } from '@idunn/kernel';
import { absentAsNull } from '../adapters/files.ts';
import type { CachedStep } from '../ports/step-cache-port.ts';
import { obstacleAbove, type TreeListing } from './listing.ts';

/** npm's and Yarn's own files. If a recipe lists any other input, its author has considered what the install reads. */
const MANAGER_FILE = /^(?:package(?:-lock)?\.json|npm-shrinkwrap\.json|yarn\.lock|\.npmrc|\.yarn(?:rc|clean))$/;
const MANIFEST_LIMIT_BYTES = 1_048_576;

/**
 * Returns why the step might succeed with only its inputs, yet produce a different result than in the whole tree.
 * Returns `null` if there is no sign of that. A recipe is written once, but the source keeps changing.
 */
export async function whyBypassed(
  tree: string,
  { cwd, cache }: CachedStep['step'],
  { files }: TreeListing,
): Promise<string | null> {
  const isInput = (path: string): boolean => cache.inputs.some((input) => isWithin(path, input));
  const isThere = async (path: string): Promise<boolean> =>
    (await obstacleAbove(tree, path)) === null && (await lstat(join(tree, path)).catch(absentAsNull)) !== null;
  for (const output of cache.outputs) {
    if (!isInput(output) && (await isThere(output))) return `its output ${output} exists already, and is no input`;
  }
  const leaving = files.find(({ path, link }) => link && !isAbsolute(link) && !isInput(join(path, '..', link)));
  if (leaving !== undefined) return `its input ${leaving.path} is a link to ${leaving.link}, which is no input`;

  if (!cache.inputs.every((path) => MANAGER_FILE.test(basename(path)))) return null;
  const manifest = files.find(({ path, link }) => path === join(cwd, 'package.json') && link === undefined);
  if (manifest === undefined || manifest.bytes > MANIFEST_LIMIT_BYTES) return null;
  const why = whyInstallReadsSource(await readFile(join(tree, manifest.path)), await isThere(join(cwd, 'binding.gyp')));
  return why === null ? null : `${why}; add what it reads to cache.inputs`;
}
