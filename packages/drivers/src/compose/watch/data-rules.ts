// Says which of a container's own files look like a user's data. Pure. `layer.ts` lists all writes, for the status.
// These rules are narrower, because a deployment waits for an answer about what they find.

import { posix } from 'node:path';
import { isWithin } from '@idunn/kernel';
import { DATABASE_NAME } from '@idunn/kernel/ownership';
import { isPassing } from '../../runtime/containers/written.ts';

/** Within this time of a container's start, its entry script may still be writing the app's own media and settings. */
const SETUP_MS = 60_000;

const UPLOAD_DIRECTORY = /^(?:[\w.]+[_-])?(?:uploads?|attachments)$/i;
const DATA_DIRECTORY = /^(?:media|storage|files|documents|data|userdata)$/i;
const DOCUMENT = /\.(?:jpe?g|png|gif|webp|heic|pdf|docx?|xlsx?|od[ts]|mp[34]|mov|eml)$/i;
const SETTINGS = /\/(?:conf|config|configuration|settings)(?:\/.+)?\.(?:json|ya?ml|toml|ini|conf|cfg|xml)$/i;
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
export const isRemade = (path: string): boolean => isPassing(path) || REMADE.some((pattern) => pattern.test(path));

export interface LayerData {
  readonly path: string;
  /** A file that lies among the image's own, where a volume would hide those. Otherwise `path` is a directory. */
  readonly isFile: boolean;
}

/** A file that a container has written, and that is not empty. */
export interface PeekedFile {
  readonly path: string;
  readonly mtimeMs: number;
  readonly isSqlite: boolean;
}

export interface ContainerFacts {
  /** The mounts, configs and secrets. */
  readonly given: readonly string[];
  readonly workingDirectory: string;
  /** The folders of the machine that it mounts in its working directory, as a project mounts its code. */
  readonly codeFolders?: readonly string[];
  readonly createdMs: number;
  /** When its last run began. */
  readonly startedMs: number;
}

/** Where a written file's data lies, or `null` if the file does not look like data. */
export function dataPlaceOf(
  file: PeekedFile,
  { workingDirectory, createdMs, startedMs }: ContainerFacts,
  imageHasFilesIn: (directory: string) => boolean = () => false,
): LayerData | null {
  const { path, mtimeMs } = file;
  if (isRemade(path)) return null;
  const [directory, names] = [posix.dirname(path), path.split('/').slice(0, -1)];
  const depth = names.findIndex((name) => UPLOAD_DIRECTORY.test(name) || DATA_DIRECTORY.test(name));
  if (depth !== -1) return { path: names.slice(0, depth + 1).join('/'), isFile: false };

  const isLate = mtimeMs > createdMs + SETUP_MS;
  // Many entry scripts write settings anew at each start.
  const isOfLastStart = mtimeMs >= startedMs && mtimeMs <= startedMs + SETUP_MS;
  const isSingle = file.isSqlite || DATABASE_NAME.test(path) || (isLate && !isOfLastStart && SETTINGS.test(path));
  if (!isSingle && !SERVER_FILE.test(path) && !(isLate && DOCUMENT.test(path))) return null;
  const isFile =
    directory === '/' || (isSingle && (isWithin(workingDirectory, directory) || imageHasFilesIn(directory)));
  return { path: isFile ? path : directory, isFile };
}

/** The folder `static` in which a path lies. An entry script may collect the image's assets there. */
export const assetFolderOf = (path: string): string | undefined => /^(.*?\/static)\//.exec(path)?.[1];

/**
 * Whether a file is a picture that was written together with its folder's scripts. This stands in for the comparison
 * with the image where Idunn cannot read the image's files.
 */
export const seemsCollected = ({ path, mtimeMs }: PeekedFile, scriptMs: number): boolean =>
  DOCUMENT.test(path) &&
  Math.abs(mtimeMs - scriptMs) <= SETUP_MS &&
  !path.split('/').some((name) => UPLOAD_DIRECTORY.test(name));

/** Drops each place that lies inside another. */
export const outermost = (paths: readonly string[]): readonly string[] =>
  [...new Set(paths)].filter((path) => !paths.some((other) => other !== path && isWithin(path, other))).toSorted();
