import { readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';

/** What stands at one path of an artifact in place of what was sealed there. */
export interface Place {
  readonly path: string;
  /**
   * A store is a symbolic link into the state root. So SQLite keeps its side files beside the real file, and whatever
   * guards the state root (its owner, a copy in its place, a read-only mount) guards this path too (I1).
   */
  readonly kind: 'directory' | 'link';
  readonly source: string;
}

/** An artifact as its processes see it. */
export interface View {
  /** The real path of the release's directory. */
  readonly release: string;
  readonly artifact: string;
  readonly places: readonly Place[];
}

/**
 * The words by which bubblewrap shows the artifact read-only, with its places in it. Every sealed file keeps its real
 * path and its inode, and the release on disk is not touched (I2). `release`: where the sandbox shows the release.
 */
export function viewWords(view: View | null, release: string = view?.release ?? ''): readonly string[] {
  if (view === null) return [];
  const [from, to] = [join(view.release, view.artifact), join(release, view.artifact)];
  return ['--ro-bind', from, to, ...directoryWords(from, to, view.places)];
}

/**
 * A directory that lacks a mount point, or is to hold a link, is made anew in memory from mounts of its entries.
 * `from` is `null` for one that the release does not have. The paths of `places` are relative to it.
 */
function directoryWords(from: string | null, to: string, places: readonly Place[]): readonly string[] {
  const entries = from === null ? [] : readdirSync(from, { withFileTypes: true });
  const sealed = new Set(entries.filter((entry) => entry.isDirectory()).map(({ name }) => name));
  const byName = Map.groupBy(places, ({ path }) => path.split('/', 1)[0] ?? '');
  const placeAt = (name: string): Place | undefined => places.find(({ path }) => path === name);
  const inside = [...byName].flatMap(([name, below]) => {
    const place = placeAt(name);
    if (place !== undefined) return [place.kind === 'link' ? '--symlink' : '--bind', place.source, join(to, name)];
    const relative = below.map((one) => ({ ...one, path: one.path.slice(name.length + 1) }));
    return directoryWords(from !== null && sealed.has(name) ? join(from, name) : null, join(to, name), relative);
  });
  if ([...byName.keys()].every((name) => sealed.has(name) && placeAt(name)?.kind !== 'link')) return inside;
  const kept = entries.flatMap((entry) => {
    const { name, parentPath } = entry;
    if (placeAt(name) !== undefined) return [];
    const [source, destination] = [join(parentPath, name), join(to, name)];
    return entry.isSymbolicLink()
      ? ['--symlink', readlinkSync(source), destination]
      : ['--ro-bind', source, destination];
  });
  return ['--tmpfs', to, ...kept, ...inside, '--remount-ro', to];
}
