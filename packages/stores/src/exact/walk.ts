import { lstatSync, readdirSync, type Stats } from 'node:fs';
import { isErrno, pinSync, type SyncPinned } from '@idunn/kernel/trees';
import { ENTRIES_LIMIT } from '../copy/walk.ts';
import { bytesOf, PATH_LIMIT_BYTES, type RawPath, rawPath } from './names.ts';

export interface ExactEntry {
  /** The entry's path, relative to the directory of the walk. */
  readonly path: RawPath;
  /** A path that leads to the entry until the walk continues. */
  readonly file: Buffer;
  readonly status: Stats;
}

/** Chooses among the names in a directory. */
export type NameFilter = (directory: RawPath, names: readonly RawPath[]) => readonly RawPath[];

/** Yields the entry `name` of a directory and all below it, parents first and sorted. It follows no link. */
export function* walkTree(
  directory: string,
  name: string,
  namesIn: NameFilter = (_, names) => names,
): Generator<ExactEntry> {
  let entries = 0;
  function* visit(file: Buffer, path: RawPath): Generator<ExactEntry> {
    const status = lstatSync(file, { throwIfNoEntry: false });
    // The limit is that of a copy, whose paths begin below the top.
    if (status === undefined || path.length - name.length > PATH_LIMIT_BYTES) return;
    if (++entries > ENTRIES_LIMIT + 1) throw new Error(`${directory}/${name} has more than ${ENTRIES_LIMIT} entries`);
    yield { path, file, status };
    using inner = status.isDirectory() ? pinSync(file) : null;
    if (inner?.status.isDirectory() !== true) return;
    for (const below of namesIn(path, sortedNames(inner.path)))
      yield* visit(bytesOf(`${inner.path}/${below}`), `${path}/${below}`);
  }
  yield* visit(Buffer.from(`${directory}/${name}`), rawPath(name));
}

/** A name in a pinned directory. */
export const nameIn = ({ path }: Pick<SyncPinned, 'path'>, name: RawPath): Buffer => bytesOf(`${path}/${name}`);

/** Pins what lies at a path below `root`. `null` if nothing does, or if the way there leads through no directory. */
export function pinBelow(root: string, path: RawPath): SyncPinned | null {
  let entry = pinSync(`${root}/.`);
  for (const name of path.split('/').filter((one) => one !== '.' && one !== '')) {
    using above = entry;
    if (above?.status.isDirectory() !== true) return null;
    entry = pinSync(nameIn(above, name));
  }
  return entry;
}

/** Like `pinBelow`, but `null` for anything but a directory. */
export function pinDirectoryBelow(root: string, path: RawPath): SyncPinned | null {
  const entry = pinBelow(root, path);
  if (entry?.status.isDirectory() === true) return entry;
  entry?.[Symbol.dispose]();
  return null;
}

/** The sorted names in a directory, or none if it has been removed. */
export function sortedNames(directory: string): readonly RawPath[] {
  try {
    return readdirSync(directory, 'latin1').toSorted();
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return [];
    throw error;
  }
}
