import { constants, existsSync } from 'node:fs';
import { chmod, copyFile, mkdir, readdir, readlink, rename, stat, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Turns } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { giveTo } from '@idunn/system';
import { DRAFT, isDirectory, makeDirectory } from '@idunn/system/files';
import type { RunsAs } from '@idunn/system/user/setpriv';
import { directoryName } from '../../activations/activation-directory.ts';
import type { WorkloadDriverOptions } from '../../activations/options.ts';
import type { ViewMount } from './mounts.ts';

type Roots = WorkloadDriverOptions['roots'];

const turns = new Turns();

/** The daemon owns this directory. A program reaches the directories in it only through mounts. */
const scratchOf = ({ runtime, scratch = join(runtime, 'scratch') }: Roots, activation: string): string =>
  join(scratch, directoryName(activation));

/** Returns the writable copy of the scratch path at `index`. It is created once for all processes of the activation. */
export function makeScratch(
  roots: Roots,
  activation: string,
  { index, sealed }: { readonly index: number; readonly sealed: string },
  runs: RunsAs | null,
): Promise<string> {
  return makeOnce(roots, activation, String(index), async (draft) => {
    if (isDirectory(sealed)) await copyEntries(sealed, draft);
    if (runs !== null) await giveTo(draft, runs);
  });
}

/** Returns the /tmp of an isolated activation. It is sticky, so the program cannot replace a mount point in it. */
export const makeTemporary = (roots: Roots, activation: string): Promise<string> =>
  makeOnce(roots, activation, 'tmp', (draft) => chmod(draft, 0o1777));

/** Creates a directory with these links, and a mount point for each other entry. */
export function makeMountPoints(
  roots: Roots,
  activation: string,
  index: number,
  entries: readonly ViewMount[],
): Promise<string> {
  return makeOnce(roots, activation, `view-${index}`, async (draft) => {
    for (const entry of entries) {
      const path = join(draft, basename(entry.destination));
      if (entry.kind === 'link') await symlink(entry.source, path);
      else if (entry.kind === 'empty' || isDirectory(entry.source)) await mkdir(path);
      else await writeFile(path, '');
    }
    await chmod(draft, 0o755);
  });
}

/** Returns a directory that is deleted with the activation. `fill` is called only if it does not exist yet. */
function makeOnce(
  roots: Roots,
  activation: string,
  name: string,
  fill: (draft: string) => Promise<void>,
): Promise<string> {
  const own = scratchOf(roots, activation);
  const directory = join(own, name);
  return turns.take(own, async () => {
    if (existsSync(directory)) return directory;
    const draft = `${directory}${DRAFT}`;
    await removeTree(draft);
    await makeDirectory(draft);
    await fill(draft);
    await rename(draft, directory);
    return directory;
  });
}

/** Call only after all processes of the activation have exited. */
export async function removeScratch(roots: Roots, activation: string): Promise<void> {
  const own = scratchOf(roots, activation);
  if (existsSync(own)) await turns.take(own, () => removeTree(own));
}

export async function copyEntries(from: string, to: string): Promise<void> {
  for (const entry of await readdir(from, { withFileTypes: true })) {
    const [source, copy] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isSymbolicLink()) {
      await symlink(await readlink(source), copy);
    } else if (entry.isDirectory()) {
      await mkdir(copy, { mode: 0o755 });
      await copyEntries(source, copy);
    } else {
      await copyFile(source, copy, constants.COPYFILE_FICLONE);
      await chmod(copy, (await stat(source)).mode | 0o200);
    }
  }
}
