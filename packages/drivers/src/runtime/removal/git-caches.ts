import { readdir } from 'node:fs/promises';
import { join } from 'node:path';

/** The target's Git caches, for every user that has read repositories. */
export async function gitCachesOf(root: string, target: string): Promise<readonly string[]> {
  const readers = (await readdir(root).catch(() => [])).filter((name) => /^reader-\d+$/.test(name));
  return ['.', ...readers].flatMap((reader) =>
    ['git', 'modules', 'pushed'].map((end) => join(root, reader, `${target}.${end}`)),
  );
}
