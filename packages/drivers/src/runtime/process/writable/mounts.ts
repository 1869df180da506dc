import { readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { emptied, type Mount, readOnly, writable } from '@idunn/system';

/** A writable path that replaces a sealed path of an artifact. */
export interface Place {
  readonly path: string;
  /**
   * A store is a symbolic link into the state root. So SQLite keeps its side files beside the real file, and every
   * protection of the state root (owner, copy, read-only mount) also covers this path (I1).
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

/** One mount of a view. A later mount covers an earlier one at the same destination. */
export type ViewMount =
  | { readonly kind: 'sealed' | Place['kind']; readonly source: string; readonly destination: string }
  | { readonly kind: 'empty'; readonly destination: string };

/**
 * The mounts that show the artifact read-only with its writable paths. Sealed files keep their path and inode, and the
 * release on disk is unchanged (I2). `release` is where the process sees the release.
 */
export function viewMounts(view: View, release: string = view.release): readonly ViewMount[] {
  const [source, destination] = [join(view.release, view.artifact), join(release, view.artifact)];
  return [{ kind: 'sealed', source, destination }, ...directoryMounts(source, destination, view.places)];
}

/** The same mounts, for a sandbox. */
export function sandboxMounts(view: View | null, release?: string): readonly Mount[] {
  return (view === null ? [] : viewMounts(view, release)).map((mount): Mount => {
    const { destination } = mount;
    if (mount.kind === 'empty') return emptied(destination);
    if (mount.kind === 'link') return { kind: 'link', target: mount.source, destination };
    return (mount.kind === 'sealed' ? readOnly : writable)(destination, mount.source);
  });
}

/**
 * Returns the mounts for the `places` in one directory; their paths are relative to it. If the directory lacks a mount
 * point or must contain a link, it is covered by an empty one, and its entries are mounted back one by one. `from` is
 * `null` if the release lacks the directory.
 */
function directoryMounts(from: string | null, to: string, places: readonly Place[]): readonly ViewMount[] {
  const entries = from === null ? [] : readdirSync(from, { withFileTypes: true });
  const sealedDirectories = new Set(entries.filter((entry) => entry.isDirectory()).map(({ name }) => name));
  const byName = Map.groupBy(places, ({ path }) => path.split('/', 1)[0] ?? '');
  const placeAt = (name: string): Place | undefined => places.find(({ path }) => path === name);
  const placeMounts = [...byName].flatMap(([name, below]): readonly ViewMount[] => {
    const place = placeAt(name);
    if (place !== undefined) return [{ kind: place.kind, source: place.source, destination: join(to, name) }];
    const relative = below.map((nested) => ({ ...nested, path: nested.path.slice(name.length + 1) }));
    return directoryMounts(
      from !== null && sealedDirectories.has(name) ? join(from, name) : null,
      join(to, name),
      relative,
    );
  });
  if ([...byName.keys()].every((name) => sealedDirectories.has(name) && placeAt(name)?.kind !== 'link'))
    return placeMounts;

  const entryMounts = entries.flatMap((entry): readonly ViewMount[] => {
    const { name, parentPath } = entry;
    if (placeAt(name) !== undefined) return [];
    const [source, destination] = [join(parentPath, name), join(to, name)];
    return entry.isSymbolicLink()
      ? [{ kind: 'link', source: readlinkSync(source), destination }]
      : [{ kind: 'sealed', source, destination }];
  });
  return [{ kind: 'empty', destination: to }, ...entryMounts, ...placeMounts];
}
