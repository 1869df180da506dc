// Finds the data that a container has written outside its mounts, from the container's diff against its image.
import { posix } from 'node:path';
import { PASSING_DIRECTORY, PASSING_FILE, TEMPORARY_PATH } from '@idunn/kernel/writes';

/** The settings and packages of an image, which its entry script may write at each start. */
const SYSTEM_PATH = /^\/(?:etc|var\/lib\/nginx)(?:\/|$)|\/(?:\.?npm|node_modules)(?:\/|$)/;
export const isPassing = (path: string): boolean =>
  [SYSTEM_PATH, TEMPORARY_PATH, PASSING_FILE].some((pattern) => pattern.test(path)) ||
  path.split('/').some((name) => PASSING_DIRECTORY.test(name));
const PLACES_LIMIT = 5;

/** The values of `Kind` in a container's diff. */
const [CHANGED, ADDED] = [0, 1];

/**
 * Finds the paths in a container's diff that may contain data: each topmost added directory, or else the directory of a
 * written file. A file directly in `workingDirectory` or in / is listed itself. The directories above a mount do not
 * count, because the container engine creates them.
 */
export function placesOfData(
  changes: readonly { readonly Path: string; readonly Kind: number }[],
  mounts: readonly string[],
  workingDirectory: string,
  limit = PLACES_LIMIT,
): string[] {
  const parents = new Set(changes.map(({ Path }) => posix.dirname(Path)));
  const leadsToMount = (path: string): boolean => mounts.some((mount) => `${mount}/`.startsWith(`${path}/`));
  const added = new Set(changes.flatMap(({ Path, Kind }) => (Kind === ADDED && !leadsToMount(Path) ? Path : [])));
  const topmostAdded = (path: string): string =>
    added.has(posix.dirname(path)) ? topmostAdded(posix.dirname(path)) : path;

  const places = changes
    .filter(({ Path, Kind }) => (Kind === ADDED || Kind === CHANGED) && !parents.has(Path) && !leadsToMount(Path))
    .filter(({ Path }) => !isPassing(Path))
    .filter(({ Path }) => !mounts.some((mount) => Path.startsWith(`${mount}/`)))
    .map(({ Path }) => {
      const [top, parent] = [topmostAdded(Path), posix.dirname(Path)];
      return top !== Path || parent === workingDirectory || parent === '/' ? top : parent;
    });

  // Keep at most `limit` paths, and none that lies inside another.
  return [...new Set(places)].toSorted().reduce<string[]>((outermost, path) => {
    return outermost.length === limit || outermost.some((place) => path.startsWith(`${place}/`))
      ? outermost
      : [...outermost, path];
  }, []);
}
