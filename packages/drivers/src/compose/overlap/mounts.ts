// Whether new containers may write to the mounts that the old website still uses (C1).
import { lstat, readdir, readFile, readlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { isErrno, messageOf } from '@idunn/kernel';
import { DATABASE_NAME, hasSqliteHeader } from '@idunn/kernel/ownership';
import type { ComposeModel, ModelMount } from '../model.ts';
import { below, type MountedPath, pathsOf } from '../run/storage.ts';
import type { PauseCause } from './obstacles.ts';

/** Limits the breadth-first search for a database. `whyInUse` still finds a deeper one that the website has open. */
const SEARCHED = { directories: 500, headers: 2_000 } as const;
/** Common media and web files. They are skipped, so that uploads do not use up the search's limits. */
const NO_DATABASE = /(?:\.(?:jpe?g|png|gif|webp|avif|svg|pdf|mp[34]|css|js|html|php)|\/Thumbs\.db)$/i;
/** SQLite's logs, DuckDB, LMDB, Bolt, Redis and InnoDB; then PostgreSQL, MySQL, MongoDB, LevelDB and Lucene. */
const OTHER_DATABASES = [
  /(?:-wal|-journal|\.(?:duckdb|mdb|bolt|rdb|aof|ibd))$/,
  /^(?:PG_VERSION|ibdata1|WiredTiger|MANIFEST(?:-\d+)?|write\.lock)$/,
];
const TO_A_SERVER = 'keep that data in a database with a container of its own';

/** The mounts that a service can write, and that a second container would share. An anonymous volume has no source. */
export const writableMounts = (model: ComposeModel, name: string): readonly ModelMount[] =>
  (model.services[name]?.volumes ?? []).filter(
    ({ type, source, read_only: isReadOnly }) => type !== 'tmpfs' && Boolean(source) && !isReadOnly,
  );

/** The mounts of the website that one of these services can write. */
function contestedMounts(model: ComposeModel, website: string, writers: readonly string[]): readonly MountedPath[] {
  const written = writers.flatMap((name) => pathsOf(model, { volumes: [...writableMounts(model, name)] }));
  return pathsOf(model, model.services[website] ?? {}).filter(({ path }) =>
    written.some((one) => below(one.path, path) !== null || below(path, one.path) !== null),
  );
}

/**
 * Says why new containers cannot share the old website's mounts, or returns `null` if they can. `newcomers` are the
 * services that would newly run beside the old website. `isShared` is `shared_writers`.
 */
export async function whyMountsUnshared(
  model: ComposeModel,
  website: string,
  newcomers: readonly string[],
  isShared: boolean,
): Promise<PauseCause | null> {
  return (
    (await whyDatabase(model, website, newcomers)) ??
    whyUnseen(model, website, newcomers) ??
    whyWritable(model, website, newcomers, isShared)
  );
}

/** Finds shared mounts whose files Idunn cannot read, such as external volumes. */
export function whyUnseen(model: ComposeModel, website: string, newcomers: readonly string[]): PauseCause | null {
  const written = newcomers.flatMap((name) => writableMounts(model, name)).map(({ source }) => source);
  const unseen = (model.services[website]?.volumes ?? []).filter(
    (mount) => written.includes(mount.source) && pathsOf(model, { volumes: [mount] }).length === 0,
  );
  if (unseen.length === 0) return null;
  const because = `Idunn cannot look for a database in ${unseen.map(({ target }) => target).join(', ')} of ${website}`;
  return { because, remedy: 'mount that with :ro, or use a plain volume with shared_writers' };
}

export function whyWritable(
  model: ComposeModel,
  website: string,
  newcomers: readonly string[],
  isShared: boolean,
): PauseCause | null {
  const writers = newcomers.filter((name) => contestedMounts(model, website, [name]).length > 0);
  if (isShared || writers.length === 0) return null;
  const targets = contestedMounts(model, website, writers).map(({ target }) => target);
  return {
    because: `the new ${writers.join(' and ')} can write to ${targets.join(', ')} of the old website`,
    remedy:
      'mount that with :ro, or set shared_writers = true under [state] in the binding if two versions may write ' +
      'there at once, as with uploads',
  };
}

/** Looks for a database or a socket in those mounts of the website that a new container can write. */
export async function whyDatabase(
  model: ComposeModel,
  website: string,
  starting: readonly string[],
): Promise<PauseCause | null> {
  for (const { path, target } of contestedMounts(model, website, starting)) {
    try {
      const found = await findUnshareable(path);
      if (found === null) continue;
      const because = `${website} has the ${found.kind} ${join(target, found.path)}, which two versions cannot share`;
      return found.kind === 'database' ? { because, remedy: TO_A_SERVER } : { because };
    } catch (error) {
      return { because: `Idunn could not look for a database in ${target} of ${website}: ${messageOf(error)}` };
    }
  }
  return null;
}

/** Ignores the error for a missing file, because containers delete files at any time. */
function unlessGone(error: unknown): null {
  if (isErrno(error, 'ENOENT', 'ENOTDIR')) return null;
  throw error;
}

async function findUnshareable(root: string): Promise<{ kind: 'database' | 'socket'; path: string } | null> {
  const top = await lstat(root).catch(unlessGone);
  const entries: { path: string; type: Pick<NonNullable<typeof top>, 'isFile' | 'isSocket' | 'isDirectory'> }[] =
    top === null ? [] : [{ path: '', type: top }];
  const searched = { directories: 0, headers: 0 };
  for (const { path, type } of entries) {
    const file = join(root, path);
    if (type.isSocket()) return { kind: 'socket', path };
    if (type.isFile() && !NO_DATABASE.test(file)) {
      const isNamed = [DATABASE_NAME, ...OTHER_DATABASES].some((pattern) => pattern.test(basename(file)));
      const isDatabase = isNamed || (++searched.headers <= SEARCHED.headers && (await hasSqliteHeader(file)));
      if (isDatabase) return { kind: 'database', path };
    }
    // Enter the mount's root even if it is a link, because Docker follows a granted host path that is a link.
    if (!(type.isDirectory() || path === '') || ++searched.directories > SEARCHED.directories) continue;
    for (const entry of (await readdir(file, { withFileTypes: true }).catch(unlessGone)) ?? []) {
      entries.push({ path: join(path, entry.name), type: entry });
    }
  }
  return null;
}

/**
 * Looks for a database among the open files. Most embedded databases lock a file, whatever it is called. `pids` are the
 * processes of the old website.
 */
export async function whyInUse(
  model: ComposeModel,
  website: string,
  newcomers: readonly string[],
  pids: readonly number[],
): Promise<PauseCause | null> {
  const targets = contestedMounts(model, website, newcomers).map(({ target }) => target);
  for (const pid of targets.length === 0 ? [] : pids) {
    for (const descriptor of await readdir(`/proc/${pid}/fd`).catch(() => [])) {
      const path = await readlink(`/proc/${pid}/fd/${descriptor}`).catch(() => '');
      if (!path.startsWith('/') || targets.every((target) => below(target, path) === null)) continue;
      const details = await readFile(`/proc/${pid}/fdinfo/${descriptor}`, 'utf8').catch(() => '');
      if (/^lock:/m.test(details)) {
        return { because: `${website} holds a lock on ${path}, as a database does`, remedy: TO_A_SERVER };
      }
      // Read only regular files. Reading a pipe or a device would take bytes away from the website.
      const file = `/proc/${pid}/root${path}`;
      if ((await lstat(file).catch(() => null))?.isFile() === true && (await hasSqliteHeader(file))) {
        return { because: `${website} has the database ${path} open`, remedy: TO_A_SERVER };
      }
    }
  }
  return null;
}
