// Decides what happens to one mounted path that Git and a container may both have changed. Pure.
import { DIRECTORY, type TrackedEntry, type TrackedListing } from './tracked.ts';

/**
 * Records, for each path, the entry that Idunn has put there. During a sync, a path lists every entry that may be
 * there, with `null` for "absent". An interrupted sync can therefore be finished, or redirected to any other release.
 */
export type SyncManifest = ReadonlyMap<string, readonly (TrackedEntry | null)[]>;

export interface Change {
  readonly path: string;
  readonly earlier: readonly (TrackedEntry | null)[];
  /** What the release has at the path, or `null` if it no longer has the path. */
  readonly wanted: TrackedEntry | null;
}

const isUnder = (root: string, path: string): boolean => root === '' || path === root || path.startsWith(`${root}/`);

/** The paths at and below the mounted `roots` where the release differs from what was put there. */
export function changesOf(
  manifest: SyncManifest,
  tracked: TrackedListing,
  roots: readonly string[],
): readonly Change[] {
  const mounted = [...manifest.keys()].filter((path) => roots.some((root) => isUnder(root, path)));
  return [...new Set([...tracked.keys(), ...mounted])]
    .map((path) => ({ path, earlier: manifest.get(path) ?? [null], wanted: tracked.get(path) ?? null }))
    .filter(({ earlier, wanted }) => earlier.some((candidate) => candidate !== wanted));
}

export interface OnDisk {
  /** `null` if nothing is there. */
  readonly entry: TrackedEntry | null;
  /** Set if the file is a SQLite database. `isOpen` means that newer writes are in a journal beside it. */
  readonly database: { readonly isOpen: boolean } | null;
}

export type SyncAction =
  | 'leave'
  | 'remove'
  | 'write'
  /**
   * Git and a container both changed the file. The container's version is moved aside, and the release's takes its
   * place.
   */
  | 'displace'
  /** Git and a container both changed a database. The version with the live data stays. */
  | 'keep-data';

/** An entry without its executable bit, because a container's `chmod` does not change the content. */
const contentOf = (entry: TrackedEntry | null): TrackedEntry | null => entry?.replace(/^executable:/, 'file:') ?? null;

export function actionFor({ earlier, wanted }: Change, { entry, database }: OnDisk): SyncAction {
  if (entry === wanted) return 'leave';
  if (entry === null) return 'write';
  // No container has touched the path if its content comes from a release, and it is not an open database.
  const isKnown = [...earlier, wanted].some((candidate) => contentOf(candidate) === contentOf(entry));
  const isUntouched = isKnown && database?.isOpen !== true;

  if (wanted === null) return isUntouched ? 'remove' : 'leave';
  if (isUntouched && entry !== DIRECTORY && wanted !== DIRECTORY) return 'write';
  if (database !== null) return 'keep-data';
  return isUntouched && entry !== DIRECTORY ? 'write' : 'displace';
}
