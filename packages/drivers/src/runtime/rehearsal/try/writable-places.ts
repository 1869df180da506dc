import { constants, lstatSync, realpathSync } from 'node:fs';
import { chmod, copyFile, mkdir, readdir, readlink, stat, symlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { LaunchContract, StateContract } from '@idunn/config';
import { DEFAULT_HOME } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { OverlaidCopy } from '@idunn/stores';
import { giveTo, letPass } from '@idunn/system';
import { isDirectory, makeDirectory } from '@idunn/system/files';
import type { RunsAs } from '@idunn/system/user/setpriv';

/**
 * The directories of dependencies. They hold most of a release's files, and an app hardly ever changes those in place.
 */
const DEPENDENCIES = /^(?:node_modules|gems)$/;
const COPIED_BYTES = 64 * 1_048_576;

interface PlacesOrder extends Pick<LaunchContract, 'writable'>, Pick<StateContract, 'stores'> {
  /** The live root, over which the empty stores lie. It need not exist. */
  readonly root: string;
  /** The directory of the release that the program may write. An image has none. */
  readonly tree: string | null;
  readonly runs: RunsAs | null;
  readonly isOverlaid: boolean;
  readonly onMountFailure?: OverlaidCopy['onMountFailure'];
}

export interface WritablePlaces {
  /** The directory that holds the empty stores. */
  readonly state: string;
  /** The path at which the program sees that directory. */
  readonly root: string;
  /** A `resolv.conf` that leads to the explorer's resolver. */
  readonly resolver: string;
  /** What the sandbox mounts: its own `/`, further paths with their sources, and the writable release. */
  readonly sight: {
    readonly root: string;
    readonly binds: Readonly<Record<string, string>>;
    readonly twin: OverlaidCopy;
  };
}

/**
 * Makes all that a trial may write: empty stores, the sandbox's own `/`, and a writable copy of the release (`twin`).
 * An overlay keeps the modes of sealed files, so its upper layer begins with every directory and with the app's own
 * files.
 */
export async function makeWritablePlaces(directory: string, order: PlacesOrder): Promise<WritablePlaces> {
  const { stores, tree, runs, isOverlaid, writable, onMountFailure } = order;
  const state = join(directory, 'state');
  const top = join(directory, 'top');
  const path = join(directory, 'release');
  const resolver = join(directory, 'resolv.conf');

  const inState = stores.map((store) => join(state, store.kind === 'files' ? store.path : dirname(store.path)));
  for (const made of [state, ...inState, path, join(top, DEFAULT_HOME)]) await makeDirectory(made);
  // `init` overlooks a cache there, so a trial must show that the app does without one, as in a read-only home.
  await symlink('/usr', join(top, DEFAULT_HOME, '.cache'));
  const root = realpathSync(isDirectory(order.root) ? order.root : state);
  await writeFile(resolver, 'nameserver 127.0.0.1\n');
  await chmod(resolver, 0o644);

  const store = basename(tree ?? '');
  const twin = join(path, store);
  if (tree !== null) await copySmallFiles(tree, twin, isOverlaid ? COPIED_BYTES : Number.POSITIVE_INFINITY);
  for (const scratch of writable?.scratch ?? []) await makeInside(twin, scratch);
  for (const { id, kind, path: inRoot } of stores) {
    const mount = writable?.mounts.find((one) => one.store === id)?.path;
    if (mount === undefined) continue;
    await makeInside(twin, kind === 'files' ? mount : dirname(mount));
    // As in a deployment, a new store begins with the release's files.
    if (kind === 'files') await copySmallFiles(join(twin, mount), join(state, inRoot), COPIED_BYTES);
    await removeTree(join(twin, mount));
    await symlink(join(root, inRoot), join(twin, mount));
  }

  if (runs !== null) for (const given of [state, top, twin]) await giveTo(given, runs);
  for (const passed of [directory, dirname(directory), dirname(dirname(directory))]) await letPass(passed);
  const overlays = isOverlaid && tree !== null ? [{ store, masked: [] }] : [];
  const binds = { '/etc/resolv.conf': resolver, ...(tree !== null && { [tree]: twin }) };
  const overlaid = { path, live: dirname(tree ?? ''), overlays, onMountFailure };
  return { state, root, resolver, sight: { root: top, binds, twin: overlaid } };
}

/**
 * Makes a directory in the writable copy of the release. It replaces any symbolic link on the path, because the daemon
 * could follow such a link out of the copy (I11).
 */
async function makeInside(twin: string, path: string): Promise<void> {
  if (path === '.') return;
  await makeInside(twin, dirname(path));
  if (lstatSync(join(twin, path), { throwIfNoEntry: false })?.isDirectory()) return;
  await removeTree(join(twin, path));
  await mkdir(join(twin, path));
}

async function copySmallFiles(from: string, to: string, mostBytes: number): Promise<void> {
  await mkdir(to, { recursive: true });
  const entries = await readdir(from, { withFileTypes: true });
  // Python's packages may be installed in a directory of any name.
  const holdsPackages = DEPENDENCIES.test(basename(from)) || entries.some(({ name }) => name.endsWith('.dist-info'));
  const limitBytes = holdsPackages && Number.isFinite(mostBytes) ? 0 : mostBytes;
  for (const entry of entries) {
    const source = join(from, entry.name);
    const copy = join(to, entry.name);
    // Stores may be nested, and a link that the outer one brought must not be followed (I11).
    const existing = lstatSync(copy, { throwIfNoEntry: false });
    if (existing !== undefined && !(existing.isDirectory() && entry.isDirectory())) continue;
    if (entry.isDirectory()) await copySmallFiles(source, copy, limitBytes);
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
