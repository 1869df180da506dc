// Takes the files that an image brings out of a root's counts. Many apps copy their code, plugins or static files into
// a volume, and an upgrade rightly deletes the old ones.
import { lstat, readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { CountedSize, DataCounts } from '@idunn/authority';
import { type DataRoot, FULL_COUNT_MS, filesOf } from '@idunn/stores/counts';
import { kernelFile } from '@idunn/system';
import type { Freezable } from '../data/freezer.ts';
import { layersIn } from '../watch/layer.ts';

export interface RootSides {
  /** It still has the files that the copy has lost. */
  readonly live: DataRoot;
  readonly copy: DataRoot;
  /** The directories that make up the images of both versions. */
  readonly layers: readonly string[];
}

export const imageLayersOf = ({ pid }: Freezable): readonly string[] =>
  layersIn(kernelFile(`/proc/${pid}/mountinfo`)).slice(1);

/** A file is the image's if one there has its name and its size. So one that a user has edited is not. */
export async function withoutImageFiles(
  counts: DataCounts,
  { live, copy, layers }: RootSides,
  signal: AbortSignal,
): Promise<DataCounts> {
  const [old, now] = await Promise.all([filesOf(live, signal), filesOf(copy, signal)]);
  const vanished = [...old].filter((path) => !now.has(path));
  const added = [...now].filter((path) => !old.has(path));
  const limited = AbortSignal.any([signal, AbortSignal.timeout(2 * FULL_COUNT_MS)]);
  const inImages = await filesNamed(new Set([...vanished, ...added].map((path) => basename(path))), layers, limited);

  async function ofImage({ base, path: root }: DataRoot, paths: readonly string[]): Promise<readonly string[]> {
    const found: string[] = [];
    for (const path of paths) {
      limited.throwIfAborted();
      if (inImages.has(await keyOf(join(base, root, path)).catch(() => ''))) found.push(path);
    }
    return found;
  }
  const [dropped, brought] = await Promise.all([ofImage(live, vanished), ofImage(copy, added)]);
  const places = counts.places.map((place) =>
    place.kind === 'files'
      ? { ...place, before: lowered(place.before, dropped), after: lowered(place.after, brought) }
      : place,
  );
  return { ...counts, places };
}

const keyOf = async (file: string): Promise<string> => `${(await lstat(file)).size} ${basename(file)}`;

/** The keys of the layers' files that have one of these names. */
async function filesNamed(
  names: ReadonlySet<string>,
  layers: readonly string[],
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const keys = new Set<string>();
  const folders = [...new Set(layers)];
  for (let folder = folders.pop(); folder !== undefined; folder = folders.pop()) {
    signal.throwIfAborted();
    for (const entry of await readdir(folder, { withFileTypes: true }).catch(() => [])) {
      if (entry.isDirectory()) folders.push(join(folder, entry.name));
      else if (entry.isFile() && names.has(entry.name)) keys.add(await keyOf(join(folder, entry.name)));
    }
  }
  return keys;
}

/** Takes each file out of the nearest folder above it that has a count. */
function lowered(sizes: readonly CountedSize[] | null, paths: readonly string[]): readonly CountedSize[] | null {
  if (sizes === null) return null;
  const names = new Set(sizes.map(({ name }) => name));
  function folderOf(path: string): string {
    const parent = dirname(path);
    return parent === '.' ? '' : names.has(parent) ? parent : folderOf(parent);
  }
  const byFolder = Map.groupBy(paths, folderOf);
  return sizes.map((size) => ({ ...size, count: Math.max(0, size.count - (byFolder.get(size.name)?.length ?? 0)) }));
}
