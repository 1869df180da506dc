import { realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { isErrno } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { OWN_FILES, SIDE_FILES } from '@idunn/kernel/state-files';
import { namesIn } from '@idunn/system/files';

/** The paths of a state's stores, relative to its root. */
export const stateEntries = ({ stores }: StateContract): readonly string[] =>
  stores.flatMap(({ kind, path }) => (kind === 'sqlite' ? [...SIDE_FILES.map((end) => path + end), path] : path));

/**
 * Deletes the declared stores and Idunn's own files beside them. The root and any other content stay. Links are deleted
 * but never followed, so nothing outside the root is touched.
 */
export async function deleteState(state: StateContract): Promise<void> {
  const root = await resolved(state.root);
  if (root === null) return;
  const own = (await namesIn(root)).filter((name) => name.startsWith(OWN_FILES));
  for (const entry of [...stateEntries(state), ...own]) {
    const path = join(root, entry);
    if ((await resolved(dirname(path))) === dirname(path)) await removeTree(path);
  }
}

const resolved = (path: string): Promise<string | null> =>
  realpath(path).catch((error: unknown) => {
    if (isErrno(error, 'ENOENT', 'ENOTDIR')) return null;
    throw error;
  });
