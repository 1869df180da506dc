import { execFile } from 'node:child_process';
import { normalize } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** Only this file leads the loader to a library outside its default directories, such as one of a newer compiler. */
const LOADER_CACHE = '/etc/ld.so.cache';

/** The files that an image needs, at the paths that they have here, to load these programs of this machine. */
export async function librariesOf(programs: readonly string[]): Promise<readonly string[]> {
  if (programs.length === 0) return [];
  const { stdout } = await run('ldd', programs);
  const libraries = [...stdout.matchAll(/(\/\S+) \(0x/g)].map(([, path = '']) => normalize(path));
  return [...new Set(libraries), LOADER_CACHE];
}
