// Finds what looks like a user's data among a container's own files. `layer.ts` lists all writes, for the status. These
// rules are narrower, because a deployment waits for an answer about what they find.

import { lstatSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { type Outcome, ok, within } from '@idunn/kernel';
import { DATABASE_NAME, hasSqliteHeader } from '@idunn/kernel/ownership';
import { isDirectory } from '@idunn/system/files';
import { isPassing } from '../../runtime/containers/written.ts';
import type { ComposeContext } from '../context.ts';
import { inspect } from '../inspected.ts';
import { hasFiles } from './kept.ts';
import { givenPaths, layersOf } from './layer.ts';
import { readNote } from './notes.ts';

const LIMITS = { entries: 20_000, engineMs: 10_000 } as const;
/** Within this time of a container's start, its entry script may still be copying or building the app's own media. */
const SETUP_MS = 60_000;

const DATA_DIRECTORY = /^(?:[\w.]+[_-])?(?:uploads?|attachments)$|^(?:media|storage|files|documents|data|userdata)$/i;
const DOCUMENT = /\.(?:jpe?g|png|gif|webp|heic|pdf|docx?|xlsx?|od[ts]|mp[34]|mov|eml)$/i;
/** The files by which a directory of PostgreSQL, MySQL or MongoDB is known. */
const SERVER_FILE = /\/(?:PG_VERSION|ibdata1|WiredTiger)$/;
/** What a program makes again, or loses without harm. */
const REMADE = [
  /^\/(?:usr\/(?:local\/)?(?:lib|lib64|bin|sbin|include)|var\/lib\/(?:apt|dpkg|rpm|dnf|apk|clamav))(?:\/|$)/,
  /\/[^/]*cache[^/]*(?:\/|$)/i,
  /\/(?:vendor|site-packages|dist|build|_build|staticfiles|compiled|generated|sessions|thumbnails)(?:\/|$)/,
  /\/\.(?:next|nuxt|svelte-kit|git|venv|pki|mozilla|yarn|pnpm-store|bun|gradle|m2|cargo|composer|pm2|mongodb)(?:\/|$)/,
  /\/(?:storage\/framework|static\/(?:admin|media)|\.config\/(?:chromium|google-chrome)|go\/pkg)(?:\/|$)/,
  /\/caddy\/(?!certificates(?:\/|$))|\/celerybeat-schedule|\/\.(?:git\w+|keep|htaccess)$/,
  /\.(?:[cm]?js|css|map|php|py|rb|class|jar|so|mmdb|log\.[\w.-]+)$/,
];
const isRemade = (path: string): boolean => isPassing(path) || REMADE.some((pattern) => pattern.test(path));

export interface LayerData {
  readonly path: string;
  /** A file that lies among the image's own, where a volume would hide those. Otherwise `path` is a directory. */
  readonly isFile: boolean;
}

interface WrittenFile {
  readonly path: string;
  readonly isDatabase: boolean;
  readonly isLate: boolean;
}

/** Where a written file's data lies, or `null` if the file does not look like data. Pure. */
export function dataPlaceOf(
  { path, isDatabase, isLate }: WrittenFile,
  holdsProgram: (directory: string) => boolean,
): LayerData | null {
  if (isRemade(path)) return null;
  const [directory, names] = [posix.dirname(path), path.split('/').slice(0, -1)];
  const depth = names.findIndex((name) => DATA_DIRECTORY.test(name));
  if (depth !== -1) return { path: names.slice(0, depth + 1).join('/'), isFile: false };
  if (isDatabase) return holdsProgram(directory) ? { path, isFile: true } : { path: directory, isFile: false };
  return SERVER_FILE.test(path) || (isLate && DOCUMENT.test(path)) ? { path: directory, isFile: false } : null;
}

/** The places in a live container that hold data. None lies inside another. */
export async function dataInLayer(
  context: Pick<ComposeContext, 'engine' | 'directories' | 'timers'>,
  target: string,
  id: string,
): Promise<Outcome<readonly LayerData[]>> {
  const found = await inspect(context.engine, id);
  if (!found.ok || found.value === null) return found.ok ? ok([]) : found;
  const { Config, Created } = found.value;
  const known = [layersOf(found.value), readNote(context, target, id).layers];
  const layers = known.find(([upper]) => upper !== undefined && isDirectory(upper));
  const [given, workingDirectory] = [givenPaths(found.value), Config.WorkingDir || '/'];
  if (layers !== undefined) {
    return ok(await dataIn(layers, { given, workingDirectory, lateMs: Date.parse(Created) + SETUP_MS }));
  }

  // Without an overlay there are only names, so a name without an extension is taken for a directory.
  const changes = await within(context.timers, LIMITS.engineMs, context.engine.changes(id));
  const paths = changes !== 'late' && changes.ok ? (changes.value ?? []).filter(({ Kind }) => Kind === 1) : [];
  const places = paths.flatMap(({ Path: path }) => {
    if (posix.extname(path) === '' || given.some((mount) => isAtOrBelow(mount, path))) return [];
    const file = { path, isDatabase: DATABASE_NAME.test(path), isLate: false };
    return dataPlaceOf(file, (directory) => isAtOrBelow(directory, workingDirectory)) ?? [];
  });
  return ok(outermost(places));
}

export const isAtOrBelow = (directory: string, path: string): boolean =>
  `${path}/`.startsWith(posix.join(directory, '/'));

const outermost = (places: readonly LayerData[]): readonly LayerData[] =>
  places
    .toSorted((one, other) => one.path.localeCompare(other.path))
    .filter(({ path }, at, all) => !all.slice(0, at).some((other) => isAtOrBelow(other.path, path)));

interface LayerFacts {
  /** The mounts, configs and secrets. */
  readonly given: readonly string[];
  readonly workingDirectory: string;
  /** A file that has changed after this time is not from the container's set-up. */
  readonly lateMs: number;
}

/** Searches an overlay's writable directory, which is the first of `layers`. No link is followed. */
export async function dataIn(
  [upper = '', ...lower]: readonly string[],
  { given, workingDirectory, lateMs }: LayerFacts,
): Promise<readonly LayerData[]> {
  const holdsProgram = (directory: string): boolean =>
    isAtOrBelow(directory, workingDirectory) || lower.some((layer) => hasFiles(join(layer, directory)));
  const places: LayerData[] = [];
  const isFound = (path: string): boolean => places.some((place) => isAtOrBelow(place.path, path));

  async function placeOf(path: string): Promise<LayerData | null> {
    const status = statusOf(join(upper, path));
    const shipped = lower.map((layer) => statusOf(join(layer, path))).find(Boolean);
    // A `chown` copies an image's file into the layer, with its time.
    if (!status?.size || (shipped?.size === status.size && shipped.mtimeMs === status.mtimeMs)) return null;
    const isDatabase = DATABASE_NAME.test(path) || (await hasSqliteHeader(join(upper, path)));
    return dataPlaceOf({ path, isDatabase, isLate: status.mtimeMs > lateMs }, holdsProgram);
  }

  const directories = ['/'];
  let budget: number = LIMITS.entries;
  for (const directory of directories) {
    for (const entry of await readdir(join(upper, directory), { withFileTypes: true }).catch(() => [])) {
      if (isFound(directory) && directory !== '/') break;
      const path = posix.join(directory, entry.name);
      if (given.includes(path) || isRemade(path) || --budget < 0) continue;
      if (entry.isDirectory()) directories.push(path);
      const place = entry.isFile() ? await placeOf(path) : null;
      if (place !== null) places.push(place.path === '/' ? { path, isFile: true } : place);
    }
  }
  return outermost(places);
}

function statusOf(path: string): { readonly size: number; readonly mtimeMs: number } | undefined {
  try {
    return lstatSync(path);
  } catch {
    return undefined;
  }
}
