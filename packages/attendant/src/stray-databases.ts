import {
  closeSync,
  constants,
  lstatSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  readSync,
  statSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { z } from 'zod';

/** Where a rehearsal looks for databases. All paths are as the program sees them. */
export const searchSchema = z.strictObject({
  stores: z.array(z.string()),
  /** Only the program writes here, so they are searched to any depth. */
  own: z.array(z.string()),
  /** Others write here too, so only new files of the program's user count, and no subdirectory. */
  shared: z.array(z.string()),
  uid: z.int(),
});
type Search = z.infer<typeof searchSchema>;

const ENTRIES_LIMIT = 20_000;
const FOUND_LIMIT = 5;
const HEADER = 'SQLite format 3\0';
/** SQLite writes its header only with the first table. */
const DATABASE_NAME = /\.(?:db|sqlite3?)$/;

/** The SQLite files outside the stores that this process's descendants have made, or hold open for writing. */
export function strayDatabases({ stores, own, shared, uid }: Search, sinceMs: number): readonly string[] {
  const inStores = new Set(stores.flatMap((store) => identityOf(store) ?? []));
  const isNew = (file: string): boolean => {
    const stats = orNull(() => lstatSync(file));
    return stats?.uid === uid && stats.birthtimeMs >= sinceMs;
  };
  // By inode, because a store may be mounted at a second path.
  const isStored = (path: string): boolean =>
    inStores.has(identityOf(path) ?? '') || (dirname(path) !== path && isStored(dirname(path)));
  const files = [
    ...descendants().flatMap(openForWriting),
    ...own.flatMap((directory) => filesBelow(directory, (below) => !isStored(below))),
    ...shared.flatMap((directory) => filesBelow(directory, () => false).filter(isNew)),
  ];
  const found = files.filter((file) => !basename(file).startsWith('.idunn') && isDatabase(file) && !isStored(file));
  return [...new Map(found.map((file) => [identityOf(file), file])).values()].toSorted().slice(0, FOUND_LIMIT);
}

/** Files come and go while the program runs, and some are not ours to read. */
function orNull<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}

function identityOf(path: string): string | null {
  const stats = orNull(() => statSync(path, { bigint: true }));
  return stats && `${stats.dev}:${stats.ino}`;
}

function descendants(): readonly string[] {
  const all = (orNull(() => readdirSync('/proc')) ?? []).filter((name) => /^\d+$/.test(name));
  const parentOf = (pid: string) =>
    /^PPid:\s*(\d+)/m.exec(orNull(() => readFileSync(`/proc/${pid}/status`, 'utf8')) ?? '')?.[1];
  const children = Map.groupBy(all, parentOf);
  const found = new Set(children.get(`${process.pid}`));
  for (const pid of found) for (const child of children.get(pid) ?? []) found.add(child);
  return [...found];
}

/** The mode of a descriptor's link says how the file was opened. */
const openForWriting = (pid: string): readonly string[] =>
  (orNull(() => readdirSync(`/proc/${pid}/fd`)) ?? [])
    .map((descriptor) => `/proc/${pid}/fd/${descriptor}`)
    .flatMap((link) => orNull(() => (lstatSync(link).mode & constants.S_IWUSR ? readlinkSync(link) : null)) ?? [])
    .filter((path) => path.startsWith('/'));

function filesBelow(root: string, enters: (directory: string) => boolean): readonly string[] {
  const [directories, files] = [[root], [] as string[]];
  for (const directory of directories) {
    for (const entry of orNull(() => readdirSync(directory, { withFileTypes: true })) ?? []) {
      if (directories.length + files.length > ENTRIES_LIMIT) return files;
      const path = join(directory, entry.name);
      if (entry.isFile()) files.push(path);
      else if (entry.isDirectory() && enters(path)) directories.push(path);
    }
  }
  return files;
}

function isDatabase(file: string): boolean {
  const stats = orNull(() => lstatSync(file));
  if (stats?.isFile() !== true) return false;
  if (stats.size === 0) return DATABASE_NAME.test(file);
  const descriptor = orNull(() => openSync(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK));
  if (descriptor === null) return false;
  const begin = Buffer.alloc(HEADER.length);
  orNull(() => readSync(descriptor, begin));
  closeSync(descriptor);
  return begin.toString('latin1') === HEADER;
}
