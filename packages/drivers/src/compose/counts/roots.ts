// Chooses the volumes and mounted paths that are counted.
import type { DataRoot } from '@idunn/stores/counts';
import { OUTSIDE, placeOfEntry } from '@idunn/stores/exact';
import { writtenPathOf } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { mountsInData } from '../run/mounts.ts';
import { below } from '../run/storage.ts';
import { providedPaths } from '../run/sync-files.ts';

/** The outermost paths that the project may write. Planning has refused a version that drops one with data. */
export function rootsOf(project: RunnableProject): readonly DataRoot[] {
  const mounted = mountsInData(project, Object.keys(project.model.services));
  const paths = [...new Set(mounted.flatMap(({ path, isWritable }) => (isWritable ? path : [])))];
  const outermost = paths.filter((path) => !paths.some((other) => other !== path && below(other, path) !== null));
  return outermost.map((path) => ({ name: nameOf(path), base: project.placement.data, path }));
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
  const [inTree, outside] = [below('files', path), below(OUTSIDE, path)];
  if (outside !== null) return placeOfEntry(outside);
  return below('volumes', path) ?? (inTree === null ? writtenPathOf(path) : `./${inTree}`);
}
