// Shows linked files to a program through an overlay, so that it cannot change them (C2). The copy without those files
// is the upper layer. If the overlay is missing, a program therefore finds no linked file at all.
import { mkdir, readlink, rename, rmdir, symlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { outputOf } from '@idunn/kernel/programs';
import { isThere } from '@idunn/kernel/state-files';
import { removeTree } from '@idunn/kernel/trees';
import { mountsBelow } from '../../copy/trial/overlays.ts';
import { LOWER, UPPER } from './copied-up.ts';

const WORK = 'work';
/**
 * `index` keeps a file's names together, and marks each file that was copied up. `metacopy` lets a program change
 * owners and rename files without a copy of their content.
 */
const OPTIONS = `lowerdir=${LOWER},upperdir=${UPPER},workdir=${WORK},index=on,redirect_dir=on,metacopy=on`;

const run = (directory: string, program: string, ...words: readonly string[]): Promise<unknown> =>
  outputOf(program, words, { cwd: directory, env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', LC_ALL: 'C' } });

/** Deletes a tree of links, which nothing else may use. For so many files, `rm` is ten times as quick as Node. */
export async function removeLinks(tree: string): Promise<void> {
  if (isThere(tree)) await run('/', 'rm', '-rf', '--one-file-system', '--', tree).catch(() => removeTree(tree));
}

/** Frees all the room that a tree takes. Its files that have another name stay, and so need no new copy later. */
export async function removeUnshared(tree: string): Promise<void> {
  const isUnshared = ['(', '-type', 'd', '-empty', '-o', '!', '-type', 'd', '-links', '1', ')'];
  if (isThere(tree)) await run('/', 'find', tree, '-xdev', ...isUnshared, '-delete').catch(() => removeLinks(tree));
}

/** The directory of the linked files that belong to a copy of a project's data; `null` if it has none. */
export const lowerLayerOf = (data: string): Promise<string | null> =>
  readlink(join(dirname(data), LOWER)).catch(() => null);

/** Records where the linked files of a copy lie, which may be on another disk. */
export async function setLowerLayer(data: string, links: string): Promise<void> {
  if ((await lowerLayerOf(data)) === links) return;
  await removeTree(join(dirname(data), LOWER));
  await symlink(links, join(dirname(data), LOWER));
}

/** Adds the lower layer to what `data` shows. Throws with the reason, and then leaves `data` as it was. */
export async function mountLayers(data: string): Promise<void> {
  const directory = dirname(data);
  await rename(data, join(directory, UPPER));
  try {
    for (const path of [data, join(directory, WORK)]) await mkdir(path, { mode: 0o700 });
    const mount = (options: string) => run(directory, 'mount', '-t', 'overlay', '-o', options, 'idunn-copy', data);
    // With `volatile`, which Linux has since 5.10, the unmount does not sync the disk.
    await mount(`${OPTIONS},volatile`).catch(() => mount(OPTIONS));
  } catch (error) {
    await unmountLayers(data);
    throw error;
  }
}

/** Makes `data` the copy without its linked files again. It does nothing if no overlay was mounted. */
export async function unmountLayers(data: string): Promise<void> {
  const directory = dirname(data);
  if (!isThere(join(directory, UPPER))) return;
  const isMounted = mountsBelow(directory).some((point) => basename(point) === basename(data));
  if (isMounted) await run('/', 'umount', '--lazy', data);
  await removeTree(join(directory, WORK));
  if (isThere(data)) await rmdir(data);
  await rename(join(directory, UPPER), data);
}
