// Tells the assets that a container has collected below `static` from what its users have put there.

import { readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { pin } from '@idunn/kernel/ownership';
import { fileDigest } from '../run/tracked.ts';
import { isRemade } from './data-rules.ts';

/** Past this many directories no further original is looked for, so a copy of one counts as data. */
const MOST_DIRECTORIES = 100_000;
/** A collector may put a compressed copy beside each file. */
const COMPRESSED = /\.(?:gz|br)$/;

/** A collector may put a hash into a name, as in `logo.1a2b3c.png`. */
const stemOf = (path: string): string => basename(path).split('.', 1)[0] ?? '';

/**
 * Returns a test for whether a path of the writable layer `upper` only repeats a file below one of the `sources`. The
 * sources are listed once, at the first use.
 */
export function copyTest(
  upper: string,
  sources: readonly string[],
  signal: AbortSignal,
): (path: string) => Promise<boolean> {
  let originals: Promise<ReadonlyMap<string, readonly string[]>> | undefined;
  return async (path) => {
    const plain = path.replace(COMPRESSED, '');
    await using copy = await pin(join(upper, plain));
    if (!copy?.status.isFile()) return false;
    if (isRemade(plain)) return true;
    originals ??= filesByStem(sources, signal);
    for (const name of (await originals).get(stemOf(plain)) ?? []) {
      await using original = await pin(name);
      if (!original?.status.isFile() || original.status.size !== copy.status.size) continue;
      if ((await fileDigest(original.path)) === (await fileDigest(copy.path))) return true;
    }
    return false;
  };
}

async function filesByStem(sources: readonly string[], signal: AbortSignal): Promise<Map<string, string[]>> {
  const [files, directories] = [[] as string[], [...sources]];
  for (const directory of directories) {
    signal.throwIfAborted();
    for (const entry of await readdir(directory, { withFileTypes: true }).catch(() => [])) {
      const path = `${directory}/${entry.name}`;
      if (entry.isFile()) files.push(path);
      else if (entry.isDirectory() && directories.length < MOST_DIRECTORIES) directories.push(path);
    }
  }
  return Map.groupBy(files, stemOf);
}
