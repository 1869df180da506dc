import { lstat, readFile } from 'node:fs/promises';
import { basename, isAbsolute, join } from 'node:path';
import { whyInstallReadsSource } from '@idunn/kernel';
import { absentAsNull } from '../adapters/files.ts';
import type { CachedStep } from '../ports/step-cache-port.ts';
import { isWithin, obstacleAbove, type TreeListing } from './listing.ts';

/** The files of npm and Yarn themselves. Who names another input has thought of what the installation reads. */
const MANAGER_FILE = /^(?:package(?:-lock)?\.json|npm-shrinkwrap\.json|yarn\.lock|\.npmrc|\.yarn(?:rc|clean))$/;
const MANIFEST_LIMIT_BYTES = 1_048_576;

/**
 * Why the step might succeed with its inputs alone, and yet leave something else than it does in the whole tree; `null`
 * if nothing says so. A recipe is written once, and the source goes on changing.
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
