// One scan of a volume or a data directory: its files, and the rows of its SQLite databases.
import { lstat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { CountedSize } from '@idunn/authority';
import { pin } from '@idunn/kernel/ownership';
import { pinDirectory } from '@idunn/kernel/state-files';
import { withEstimate } from './estimates.ts';
import { isSqlite } from './sqlite-pages.ts';
import { countSqlite } from './sqlite-rows.ts';
import { FULL_COUNT_MS, type PlaceReading, SAMPLE_MS } from './tally.ts';
import { type CountedTree, type NamedFolder, readTree, type TreeOrders } from './tree.ts';
import { drainedAmong, type FolderSample, sampleFolders } from './tree-samples.ts';

const DATABASE_LIMIT = 20;
const PATH_LIMIT = 200_000;
const TIME_LIMIT_MS = 10_000;
/** After a walk of this length, the next one may not reach the end, although it has fewer files to count. */
const SLOW_WALK_MS = 3_000;

export interface DataRoot extends Omit<TreeOrders, 'signal' | 'inFull'> {
  /** Large folders and tables are counted to their end, as far as time allows, and then sampled. */
  readonly countsAll?: true;
  /** A directory that no app can replace, and the root's path below it. The root may be a single file. */
  readonly base: string;
  readonly path: string;
}

export interface RootLook extends Pick<CountedTree, 'layouts' | 'engines'> {
  readonly root: DataRoot;
  readonly readings: readonly PlaceReading[];
  /** Of a first look, if the files took long to count. By the name of the folder's size. */
  readonly samples?: ReadonlyMap<string, FolderSample>;
  /** Of a later look: the folders in which many of those sampled files have vanished. */
  readonly drained?: ReadonlySet<string>;
}

/** Never throws: what cannot be read has no sizes. The databases of an `earlier` look are sought where they were. */
export async function lookAtRoot(root: DataRoot, outer: AbortSignal, earlier?: RootLook): Promise<RootLook> {
  const slow = AbortSignal.timeout(SLOW_WALK_MS);
  const tree = await treeOf(root, limitsFor(root, outer)).catch(() => null);
  const files =
    tree &&
    (await (earlier
      ? laterSizes(root, tree.named, earlier, outer)
      : firstSizes(root, tree.named, slow.aborted, outer)));
  const limits = limitsFor(root, outer);
  const known = new Map(earlier?.readings.flatMap((one) => (one.kind === 'sqlite' ? [[one.path, one]] : [])));
  const paths = [...new Set([...known.keys(), ...(tree?.databases ?? [])])];
  const readings: PlaceReading[] = [];
  // After an earlier scan has reached the limit, this one must still have room for new databases.
  const limit = known.size + DATABASE_LIMIT;
  for (const path of paths.slice(0, limit)) {
    const unread = { kind: 'sqlite', root: root.name, path, sizes: null } as const;
    const reading = await readDatabase(root, unread, known.get(path), limits).catch(() => unread);
    if (reading !== null) readings.push(reading);
  }
  const { layouts = new Map(), engines = [] } = tree ?? {};
  const { sizes, ...sampled } = files ?? { sizes: null };
  const rest = { stamp: layouts.get('')?.stamp ?? '', skipped: paths.slice(limit) };
  readings.push({ kind: 'files', root: root.name, path: '', sizes, ...rest });
  return { root, readings, layouts, engines, ...sampled };
}

type FolderSizes = Pick<RootLook, 'samples' | 'drained'> & { readonly sizes: readonly CountedSize[] };

const sampling = (root: DataRoot, outer: AbortSignal): Parameters<typeof sampleFolders>[0] => ({
  ...root,
  inFull: AbortSignal.any([outer, AbortSignal.timeout(SAMPLE_MS)]),
});

const isCutShort = ({ size }: NamedFolder): boolean => size.estimate !== undefined;

/** Samples the folders of a slow walk, the largest first. */
async function firstSizes(
  root: DataRoot,
  named: readonly NamedFolder[],
  isSlow: boolean,
  outer: AbortSignal,
): Promise<FolderSizes> {
  const sizes = named.map(({ size }) => size);
  if (!root.countsAll || !(isSlow || named.some(isCutShort))) return { sizes };
  const guessOf = ({ size }: NamedFolder): number => size.estimate ?? size.count;
  const largestFirst = named.toSorted((one, other) => guessOf(other) - guessOf(one));
  return { sizes, samples: await sampleFolders(sampling(root, outer), largestFirst) };
}

/** If folders are drained, estimates what is left in them, and what lies in the new folders. */
async function laterSizes(
  root: DataRoot,
  named: readonly NamedFolder[],
  { samples = new Map(), readings }: RootLook,
  outer: AbortSignal,
): Promise<FolderSizes> {
  const drained = await drainedAmong(root, samples);
  const known = new Set(readings.find(({ kind }) => kind === 'files')?.sizes?.map(({ name }) => name));
  const matters = ({ size: { name } }: NamedFolder): boolean =>
    drained.has(name) || (drained.size > 0 && !known.has(name));
  const estimates = await sampleFolders(sampling(root, outer), named.filter(isCutShort).filter(matters));
  return { sizes: named.map(({ size }) => withEstimate(size, estimates.get(size.name))), drained };
}

type TimeLimits = Pick<TreeOrders, 'signal' | 'inFull'> & { readonly inSamples: AbortSignal };

const limitsFor = ({ countsAll }: DataRoot, outer: AbortSignal): TimeLimits => ({
  inFull: countsAll ? AbortSignal.timeout(FULL_COUNT_MS) : AbortSignal.abort(),
  inSamples: countsAll ? AbortSignal.timeout(FULL_COUNT_MS + SAMPLE_MS) : AbortSignal.abort(),
  signal: AbortSignal.any([outer, AbortSignal.timeout(TIME_LIMIT_MS + (countsAll ? FULL_COUNT_MS + SAMPLE_MS : 0))]),
});

/** The paths of the files that a look counts, as far as it names them. Throws if the root cannot be read. */
export async function filesOf(root: DataRoot, signal: AbortSignal): Promise<ReadonlySet<string>> {
  const paths = new Set<string>();
  function onFile(path: string): void {
    if (paths.add(path).size > PATH_LIMIT) throw new RangeError(`${root.name} has too many files`);
  }
  await treeOf({ ...root, onFile }, limitsFor(root, signal));
  return paths;
}

async function treeOf({ base, path, ...orders }: DataRoot, limits: TimeLimits): Promise<CountedTree> {
  using parent = pinDirectory(base, dirname(path));
  const name = `${parent?.path}/${basename(path)}`;
  await using top = parent && (await pin(name));
  if (top?.status.isDirectory()) return await readTree(top.path, { ...orders, ...limits });
  if (top?.status.isFile() === false) throw new Error('it is neither a directory nor a file');
  return { named: [], databases: top && (await isSqlite(name)) ? [''] : [], layouts: new Map(), engines: [] };
}

/** `null` if the database is gone. */
async function readDatabase(
  root: DataRoot,
  unread: PlaceReading,
  earlier: PlaceReading | undefined,
  { signal, ...extent }: TimeLimits,
): Promise<PlaceReading | null> {
  const path = join(root.path, unread.path);
  using directory = pinDirectory(root.base, dirname(path));
  if (directory === null) return null;
  const name = `${directory.path}/${basename(path)}`;
  // A program that only reads a database in WAL mode still rewrites its `-shm`.
  const files = await Promise.all(['', '-wal', '-shm'].map((side) => lstat(name + side).catch(() => null)));
  if (!files[0]) return null;
  const stamp = files.map((status) => status && `${status.ino} ${status.size} ${status.mtimeMs}`).join();
  if (stamp === earlier?.stamp) return earlier;
  const isEmpty = files[0].isFile() && files[0].size === 0;
  return { ...unread, stamp, sizes: isEmpty ? [] : await countSqlite(name, signal, extent) };
}
