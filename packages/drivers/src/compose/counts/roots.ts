// Chooses the volumes and mounted paths that are counted.
import type { DataRoot } from '@idunn/stores/counts';
import type { Freezable } from '../data/freezer.ts';
import { writtenPathOf } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { mountsInData } from '../run/mounts.ts';
import { below } from '../run/storage.ts';
import { readLedger } from '../run/stored.ts';
import { providedPaths } from '../run/sync-files.ts';
import { mounts } from './containers.ts';

export interface ProjectRoot extends DataRoot {
  /** Set if the live version mounts the root, and this version does not. */
  readonly dropped?: 'unmounted' | 'retired';
}

const overlaps = (one: string, other: string): boolean => (below(one, other) ?? below(other, one)) !== null;

/** The outermost paths that the project may write, and those that only the `live` containers mount. */
export async function rootsOf(project: RunnableProject, live: readonly Freezable[]): Promise<readonly ProjectRoot[]> {
  const { model, placement } = project;
  const mounted = mountsInData(project, Object.keys(model.services));
  // The ledger also has the volumes that earlier versions have left behind.
  const held = (await readLedger(placement)).volumes;
  const isMounted = (path: string): boolean => mounted.some((mount) => overlaps(mount.path, path));
  const usersOf = (path: string): readonly Freezable[] => live.filter((container) => mounts(container, path));
  const dropped = held.filter((path) => !isMounted(path) && usersOf(path).length > 0);
  const paths = [...new Set([...mounted.flatMap(({ path, isWritable }) => (isWritable ? path : [])), ...dropped])];
  const outermost = paths.filter((path) => !paths.some((other) => other !== path && below(other, path) !== null));
  return outermost.map((path) => {
    const root = { name: nameOf(path), base: placement.data, path };
    if (isMounted(path)) return root;
    return {
      ...root,
      dropped: usersOf(path).some(({ service }) => service in model.services) ? 'unmounted' : 'retired',
    };
  });
}

/** Leaves out the files that Git provides now, because a commit may rightly delete them. */
export async function withoutProvided<Root extends DataRoot>(
  { placement }: RunnableProject,
  roots: readonly Root[],
): Promise<readonly Root[]> {
  const provided = await providedPaths(placement);
  return roots.map((root) => {
    const inTree = below('files', root.path);
    return inTree === null
      ? root
      : { ...root, isGiven: (path: string) => provided.has(inTree ? `${inTree}/${path}` : path) };
  });
}

/** A root as the compose file names it. */
function nameOf(path: string): string {
  const inTree = below('files', path);
  return below('volumes', path) ?? (inTree === null ? writtenPathOf(path) : `./${inTree}`);
}
