import { existsSync, lstatSync, realpathSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import type { LaunchRequest } from '@idunn/authority';
import { containerOf, type StateContract } from '@idunn/config';
import { messageOf, type Outcome, ok } from '@idunn/kernel';
import { inspectRoot, makeStoreDirectory, seedStore } from '@idunn/stores';
import { findBubblewrap, ifAllowed, pathOf, WHOLE_MACHINE } from '@idunn/system';
import type { RunsAs } from '@idunn/system/user/setpriv';
import type { StartRequest } from '../../supervisor/start-request.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { type Place, sandboxMounts, type View } from './mounts.ts';
import { type Namespace, openNamespace, unavailable } from './namespace.ts';
import { copyEntries, makeScratch } from './scratch.ts';

export type ViewOptions = Pick<ProcessDriverOptions, 'roots' | 'artifactFile' | 'bubblewrap'>;

export interface ViewRequest extends Pick<LaunchRequest, 'release' | 'launch' | 'state'> {
  readonly activation: { readonly activation: string };
  /** A copy that a sandbox mounts over the state root. */
  readonly copy?: string | undefined;
}

/** Creates the directories behind a launch's writable paths; `null` if it has none. Safe to repeat. */
export async function prepareView(
  { release, launch, state, activation: { activation }, copy }: ViewRequest,
  runs: RunsAs | null,
  { roots, artifactFile }: ViewOptions,
): Promise<Outcome<View | null>> {
  const { writable } = launch;
  if (state !== null && containerOf(launch) === null) makeUnmounted(copy ?? state.root, state, writable?.mounts ?? []);
  if (writable === undefined) return ok(null);
  const { artifact, scratch, mounts } = writable;
  const top = artifactFile(release, artifact, '');
  const places: Place[] = [];
  try {
    for (const path of [...scratch, ...mounts.map((mount) => mount.path)]) {
      const blocking = blockingOn(top, dirname(path));
      if (blocking === null) continue;
      const remedy = 'Name the real directory in service.scratch or in mount of the recipe.';
      return unavailable(`On the way to ${path}, ${blocking} is a link or a file of the release.`, { remedy });
    }
    for (const [index, path] of scratch.entries()) {
      const source = await makeScratch(roots, activation, { index, sealed: join(top, path) }, runs);
      places.push({ path, kind: 'directory', source });
    }
    for (const { path, store } of mounts) {
      const source = await storePath(state, store, { copy, sealed: join(top, path) });
      if (!source.ok) return source;
      places.push({ path, kind: 'link', source: source.value });
    }
    return ok({ release: realpathSync(dirname(top)), artifact, places });
  } catch (error) {
    return unavailable(`${messageOf(error)}.`, { remedy: 'Correct that, and run the command again.' });
  }
}

/** The namespace for a process that has no sandbox; `null` if it needs none. */
export async function namespaceFor(
  request: StartRequest,
  runs: RunsAs | null,
  options: ViewOptions,
): Promise<Outcome<Namespace | null>> {
  const view = await prepareView(request, runs, options);
  if (!view.ok) return view;
  if (view.value === null) return ok(null);
  const bubblewrap = pathOf(options.bubblewrap === undefined ? findBubblewrap : options.bubblewrap);
  if (bubblewrap === null) return unavailable('Bubblewrap is not installed.');
  // Use the real path: under /proc/PID/root, an absolute link would lead out of the namespace.
  const { release } = view.value;
  const cwd = join(release, relative(options.artifactFile(request.release, '', ''), request.command.cwd));
  return openNamespace(bubblewrap, [WHOLE_MACHINE, ...sandboxMounts(view.value)], cwd);
}

/**
 * Creates the directories of file stores, because a program expects them to exist, like a volume. Mounted stores are
 * skipped here, because they are filled first.
 */
function makeUnmounted(root: string, { stores }: StateContract, mounts: readonly { readonly store: string }[]): void {
  const isMounted = (path: string): boolean =>
    stores.some((one) => `${path}/`.startsWith(`${one.path}/`) && mounts.some(({ store }) => store === one.id));
  for (const { kind, path } of stores) {
    const owner = kind === 'files' && !isMounted(path) && !existsSync(join(root, path)) ? inspectRoot(root) : null;
    // If that is refused, the program reports the missing directory.
    if (owner?.ok) ifAllowed(() => makeStoreDirectory(root, path, owner.value)?.[Symbol.dispose]());
  }
}

/** The first component of a directory's path that is a file or link in the release, or `null`. */
function blockingOn(top: string, directory: string): string | null {
  if (directory === '.') return null;
  const above = blockingOn(top, dirname(directory));
  if (above !== null) return above;
  return lstatSync(join(top, directory), { throwIfNoEntry: false })?.isDirectory() === false ? directory : null;
}

/** Creates the store's directory, because a program can create a file through a dangling link but not a directory. */
async function storePath(
  state: StateContract | null,
  id: string,
  { copy, sealed }: { readonly copy: string | undefined; readonly sealed: string },
): Promise<Outcome<string>> {
  const store = state?.stores.find((one) => one.id === id);
  if (state === null || store === undefined) throw new TypeError(`the plan mounts a store ${id} that it does not have`);
  const root = copy ?? state.root;
  const owner = inspectRoot(root);
  if (!owner.ok) return owner;
  if (store.kind === 'files' && lstatSync(sealed, { throwIfNoEntry: false })?.isDirectory() === true) {
    await seedStore({ root: state.root, copy }, store.path, owner.value, async (draft) => {
      await mkdir(join(draft, 'files'), { mode: 0o700 });
      await copyEntries(sealed, join(draft, 'files'));
      return join(draft, 'files');
    });
  }
  makeStoreDirectory(root, store.kind === 'files' ? store.path : dirname(store.path), owner.value)?.[Symbol.dispose]();
  return ok(join(state.root, store.path));
}
