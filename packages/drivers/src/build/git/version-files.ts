import { posix } from 'node:path';
import { decodeText } from '@idunn/kernel';
import { VERSION_FILE_NAMES } from '@idunn/kernel/versions';
import type { Listing, TreeEntry } from './listing.ts';
import { answerOf, type Contents, RECIPE_LIMIT_BYTES } from './objects.ts';

/** Limits how many version files each plan reads, because a monorepo can have thousands of manifests. */
const FILES_LIMIT = 100;

/** The files that name versions of tools, by path. Those above the recipe come first, then those near the top. */
export async function readVersionFiles(
  { reader, asked }: Contents,
  { entries }: Listing,
  recipePath: string,
): Promise<Record<string, string>> {
  const isAboveRecipe = ({ path }: TreeEntry): boolean =>
    recipePath.startsWith(path.slice(0, path.lastIndexOf('/') + 1));
  const files = entries
    .filter(({ path, mode }) => mode !== '120000' && VERSION_FILE_NAMES.has(posix.basename(path)))
    .toSorted((one, other) => Number(isAboveRecipe(other)) - Number(isAboveRecipe(one)))
    .slice(0, FILES_LIMIT);
  for (const { id } of files) asked.add(id);
  const texts: Record<string, string> = {};
  for (const { path } of files) {
    const decoded = decodeText((await answerOf(reader, RECIPE_LIMIT_BYTES))?.content ?? '');
    if ('text' in decoded) texts[path] = decoded.text;
  }
  return texts;
}
