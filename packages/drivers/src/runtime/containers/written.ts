import { posix } from 'node:path';

/** What a program can make again: the system's files, caches, logs, locks and temporary files. */
const NO_DATA = [
  /^\/(?:etc|dev|proc|sys|run|var\/run|var\/lib\/nginx)(?:\/|$)/,
  /\/(?:\.?(?:cache|te?mp|npm)|logs?|pids|__pycache__|node_modules)(?:\/|$)/,
  /\.(?:log|pid|sock|lock|pyc|tmp)$/,
];
const PLACES_LIMIT = 5;

/** The engines' kinds of change. */
const [CHANGED, ADDED] = [0, 1];

/**
 * Where a container's diff may hold data: each topmost added directory, or else the directory of a written file. A file
 * directly in `workingDirectory` or at the top is named itself. The engine makes the way to each mount by itself.
 */
export function placesOfData(
  changes: readonly { readonly Path: string; readonly Kind: number }[],
  mounts: readonly string[],
  workingDirectory: string,
): string[] {
  const parents = new Set(changes.map(({ Path }) => posix.dirname(Path)));
  const isOnWay = (path: string): boolean => mounts.some((mount) => `${mount}/`.startsWith(`${path}/`));
  const added = new Set(changes.flatMap(({ Path, Kind }) => (Kind === ADDED && !isOnWay(Path) ? Path : [])));
  const topOf = (path: string): string => (added.has(posix.dirname(path)) ? topOf(posix.dirname(path)) : path);
  const places = changes
    .filter(({ Path, Kind }) => (Kind === ADDED || Kind === CHANGED) && !parents.has(Path) && !isOnWay(Path))
    .filter(({ Path }) => !NO_DATA.some((pattern) => pattern.test(Path)))
    .filter(({ Path }) => !mounts.some((mount) => Path.startsWith(`${mount}/`)))
    .map(({ Path }) => {
      const [top, above] = [topOf(Path), posix.dirname(Path)];
      return top !== Path || above === workingDirectory || above === '/' ? top : above;
    });
  return [...new Set(places)].toSorted().reduce<string[]>((kept, path) => {
    return kept.length === PLACES_LIMIT || kept.some((one) => path.startsWith(`${one}/`)) ? kept : [...kept, path];
  }, []);
}
