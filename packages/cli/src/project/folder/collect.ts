// Chooses the files of a folder that go to the server: what the project uses, without its data and its secrets.
import { lstatSync, readdirSync, readFileSync, readlinkSync, realpathSync, type Stats, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { type FolderMount, type FoundProjectFiles, folderUse, pathsOf } from '@idunn/init';
import { type Ignoring, ignoring } from '@idunn/kernel/dockerfile';
import type { StoredFile } from '@idunn/schemas';
import { isEnvFile, SERVICES_FILE } from '../../edge/project-folder.ts';
import { pathBelow } from './find.ts';

const NEVER_SENT = new Set(['.git', '.ssh', '.gnupg', '.aws', SERVICES_FILE]);
const LIMITS = { files: 20_000, bytes: 256 * 1_024 ** 2 };
/** A writable directory with more files than this counts as data, not as configuration. */
const CONFIGURATION_FILES_LIMIT = 1_000;
/** Matches the usual file names of databases, logs and a proxy's certificate store. */
export const DATA_FILE =
  /\.(?:db3?|sqlite3?|rdb|aof|mdb|log)(?:-wal|-shm|-journal)?$|(?:^|\/)(?:PG_VERSION|ibdata1|WiredTiger|acme\.json)$/;

export interface FolderContents {
  readonly files: ReadonlyMap<string, { readonly mode: StoredFile['mode']; readonly bytes: Buffer }>;
  /** The mounted paths that were left out as data, and are not empty. */
  readonly data: readonly string[];
  /** The env files that were left out although Docker would have received them. No variable replaces their values. */
  readonly envFiles: readonly string[];
  /** The mounted paths, the build contexts and the single files that the project names. */
  readonly roots: readonly { readonly path: string; readonly isWritable: boolean; readonly exists: boolean }[];
}

type Entry = readonly [path: string, status: Stats];

export const isWithin = (path: string, top: string): boolean => top === '.' || `${path}/`.startsWith(`${top}/`);

/**
 * Collects the files to send. `sent` has the paths of the last version. A directory that was sent as configuration is
 * still sent when data appears in it, because the server would otherwise delete its files. Throws if the folder cannot
 * be read, or is too large.
 */
export function collectFolder(top: string, project: FoundProjectFiles, sent: readonly string[]): FolderContents {
  const folder = new Folder(top, pathsOf(project));
  const usage = folderUse(project, (path) => folder.text(path));
  const namedPaths = [...usage.files, ...usage.mounts.map(({ path }) => path)];
  const wasSent = ({ path, isConfiguration }: FolderMount): boolean =>
    isConfiguration && sent.some((one) => isWithin(one, path) && !namedPaths.includes(one));
  const isSourceTree = ({ path }: FolderMount): boolean =>
    path === '.' || usage.builds.some((one) => one.context === path);
  const data = usage.mounts.filter((one) => !wasSent(one) && !isSourceTree(one) && holdsData(folder, one));
  const leftOut = new Set(data.map(({ path }) => path).filter((path) => !folder.isEmpty(path)));

  const entries = new Map<string, Stats>();
  // A data file that is mounted by itself is sent empty. If it were missing, Docker would mount a directory.
  const emptyFiles: string[] = [];
  const envFiles = new Set<string>();
  function collectUnder(root: string, rules: Ignoring = ignoring('')): void {
    // An ignored directory is still entered if the rules have exceptions, which may include a file inside it again.
    const skips = ([path, status]: Entry): boolean =>
      NEVER_SENT.has(posix.basename(path)) ||
      usage.secrets.includes(path) ||
      data.some((one) => one.path === path) ||
      (path !== root && rules.ignores(posix.relative(root, path)) && !(status.isDirectory() && rules.hasExceptions));
    for (const [path, status] of folder.walk(root, skips)) {
      const isDataFile = DATA_FILE.test(path) && usage.mounts.some((one) => one.isWritable && isWithin(path, one.path));
      if (isDataFile && status.size > 0) leftOut.add(path);
      if (isEnvFile(path)) envFiles.add(path);
      else if (!isDataFile) entries.set(path, status);
      else if (path === root) emptyFiles.push(path);
      if (entries.size > LIMITS.files) throw new Error(`with ${root}, it has more than ${LIMITS.files} files`);
    }
  }

  for (const { context, dockerfile } of usage.builds) {
    const ignoreFiles = [`${dockerfile}.dockerignore`, posix.join(context, '.dockerignore')];
    collectUnder(
      context,
      ignoring(ignoreFiles.map((path) => folder.text(path)).find((text) => text !== undefined) ?? ''),
    );
    for (const path of ignoreFiles) collectUnder(path);
  }
  // Leave out a mount inside a data directory too: one container may mount read-only what another writes its data to.
  const isInData = (path: string): boolean =>
    data.some((one) => isWithin(path, one.path)) && folder.status(path)?.isFile() !== true;
  for (const { path } of usage.mounts) if (!isInData(path)) collectUnder(path);
  for (const path of usage.files) collectUnder(path);

  const bytes = [...entries.values()].reduce((sum, { size }) => sum + size, 0);
  if (bytes > LIMITS.bytes) throw new Error(`its files have more than ${LIMITS.bytes / 1_024 ** 2} MiB`);

  // Drop a link to a directory if files were collected through it, because those files take its place.
  const isTraversedLink = ([path, status]: Entry): boolean =>
    status.isSymbolicLink() && [...entries.keys()].some((other) => other.startsWith(`${path}/`));
  const entriesToSend = [...entries].filter((entry) => !isTraversedLink(entry));
  const files = new Map(entriesToSend.map((entry) => [entry[0], folder.read(entry)]));
  for (const path of emptyFiles) files.set(path, { mode: '100644', bytes: Buffer.alloc(0) });

  const readOnly = [...usage.builds.map(({ context }) => context), ...usage.files].map((path) => ({
    path,
    isWritable: false,
  }));
  return {
    files,
    data: [...leftOut],
    envFiles: [...envFiles].filter((path) => path !== '.env' && !namedPaths.includes(path)),
    roots: [...usage.mounts, ...readOnly].map((root) => ({ ...root, exists: folder.status(root.path) !== undefined })),
  };
}

/** Whether a mount is a directory of data that containers write. Such a directory is not sent. */
function holdsData(folder: Folder, { path, isWritable, isConfiguration }: FolderMount): boolean {
  if (!isWritable || folder.status(path)?.isDirectory() !== true) return false;
  if (!isConfiguration) return true;
  try {
    let count = 0;
    for (const [file] of folder.walk(path, () => false))
      if (DATA_FILE.test(file) || ++count > CONFIGURATION_FILES_LIMIT) return true;
    return false;
  } catch {
    // A path that the user cannot read was written by a container, so it counts as data.
    return true;
  }
}

class Folder {
  readonly #top: string;
  /** The files that the user has named. Unlike other files, they may be links to anywhere. */
  readonly #chosen: readonly string[];

  constructor(top: string, chosen: readonly string[]) {
    this.#top = realpathSync(top);
    this.#chosen = chosen;
  }

  /** Follows links, but throws if one leaves the folder: a stranger's compose file must not reach other files (I11). */
  status(path: string): Stats | undefined {
    const file = join(this.#top, path);
    const status = statSync(file, { throwIfNoEntry: false });
    if (status === undefined || this.#chosen.includes(path)) return status;
    if (pathBelow(this.#top, realpathSync(file)) === null) throw new Error(`${path} leads out of the folder`);
    return status;
  }

  text(path: string): string | undefined {
    if (this.status(path)?.isFile() !== true) return undefined;
    return readFileSync(join(this.#top, path), 'utf8')
      .replace(/^\uFEFF/, '')
      .replaceAll('\r\n', '\n');
  }

  isEmpty(path: string): boolean {
    try {
      return readdirSync(join(this.#top, path)).length === 0;
    } catch {
      return false;
    }
  }

  /** The files and links at a path and below it. */
  *walk(path: string, skips: (entry: Entry) => boolean, status = this.status(path)): Generator<Entry> {
    if (status === undefined || skips([path, status])) return;
    if (status.isFile() || status.isSymbolicLink()) yield [path, status];
    for (const name of status.isDirectory() ? readdirSync(join(this.#top, path)).toSorted() : [])
      yield* this.walk(posix.join(path, name), skips, lstatSync(join(this.#top, path, name)));
  }

  read([path, status]: Entry): { readonly mode: StoredFile['mode']; readonly bytes: Buffer } {
    const file = join(this.#top, path);
    if (status.isSymbolicLink()) return { mode: '120000', bytes: readlinkSync(file, 'buffer') };
    return { mode: status.mode & 0o100 ? '100755' : '100644', bytes: readFileSync(file) };
  }
}
