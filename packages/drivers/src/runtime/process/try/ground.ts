import { constants, existsSync, realpathSync } from 'node:fs';
import { chmod, copyFile, mkdir, readdir, readlink, stat, symlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { removeTree } from '@idunn/kernel/ownership';
import type { LaunchContract, StateContract } from '@idunn/release';
import type { OverlaidCopy } from '../../../state/trial/overlays.ts';
import { isDirectory, makeDirectory } from '../../../system/files.ts';
import { giveTo, letPass } from '../../../system/user/give.ts';
import type { RunsAs } from '../../../system/user/setpriv.ts';

/** The home of a program whose binding gives it none. */
export const TRIAL_HOME = '/idunn-home';
/** Most of a release's files, and hardly ever changed in place. */
const DEPENDENCIES = new Set(['node_modules', 'site-packages', 'gems']);
const COPIED_BYTES = 64 * 1_048_576;

/** Makes the empty stores, the sandbox's own `/`, and the file that sends name lookups to the explorer. */
export async function makeGround(directory: string, { stores }: StateContract, runs: RunsAs | null) {
  const [state, root, resolver] = [join(directory, 'state'), join(directory, 'root'), join(directory, 'resolv.conf')];
  const inState = stores.map(({ kind, path }) => join(state, kind === 'files' ? path : dirname(path)));
  for (const made of [state, ...inState, join(root, TRIAL_HOME)]) await makeDirectory(made);
  await writeFile(resolver, 'nameserver 127.0.0.1\n');
  await chmod(resolver, 0o644);
  if (runs !== null) for (const given of [state, root]) await giveTo(given, runs);
  for (const passed of [directory, dirname(directory), dirname(dirname(directory))]) await letPass(passed);
  return { state, root, resolver };
}

/**
 * Makes a writable twin of a directory of the release, with its scratch paths and mounted stores. An overlay keeps the
 * modes of sealed files, so its upper layer begins with every directory and with the app's own files.
 */
export async function makeTwin(
  directory: string,
  tree: string,
  { writable, state, runs }: Pick<LaunchContract, 'writable'> & { state: StateContract; runs: RunsAs | null },
  isOverlaid: boolean,
): Promise<OverlaidCopy & { readonly twin: string }> {
  const path = join(directory, 'release');
  const twin = join(path, basename(tree));
  await makeDirectory(path);
  await copyTree(tree, twin, isOverlaid ? COPIED_BYTES : Number.POSITIVE_INFINITY);
  const { scratch = [], mounts = [] } = writable ?? {};
  const links = state.stores.flatMap((store) =>
    mounts.filter((one) => one.store === store.id).map((one) => [one.path, store.path]),
  );
  for (const made of scratch) await makeInside(twin, made);
  for (const [mount = '', store = ''] of links) {
    await makeInside(twin, dirname(mount));
    await removeTree(join(twin, mount));
    await symlink(join(state.root, store), join(twin, mount));
  }
  if (runs !== null) await giveTo(twin, runs);
  return { path, twin, live: dirname(tree), overlays: isOverlaid ? [{ store: basename(tree), masked: [] }] : [] };
}

/** A link of the repository must not lead the daemon out of the twin (I11). */
async function makeInside(twin: string, path: string): Promise<void> {
  if (path === '.') return;
  await makeInside(twin, dirname(path));
  const made = join(twin, path);
  if (existsSync(made) && isDirectory(made) && realpathSync(made) === join(realpathSync(twin), path)) return;
  await removeTree(made);
  await mkdir(made);
}

async function copyTree(from: string, to: string, limitBytes: number): Promise<void> {
  await mkdir(to);
  const isWhole = limitBytes === Number.POSITIVE_INFINITY;
  for (const entry of await readdir(from, { withFileTypes: true })) {
    const [source, copy] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) await copyTree(source, copy, !isWhole && DEPENDENCIES.has(entry.name) ? 0 : limitBytes);
    else if (limitBytes === 0) continue;
    else if (entry.isSymbolicLink()) await symlink(await readlink(source), copy);
    else {
      const { size, mode } = await stat(source);
      if (size > limitBytes) continue;
      await copyFile(source, copy, constants.COPYFILE_FICLONE);
      await chmod(copy, mode | 0o200);
    }
  }
}
