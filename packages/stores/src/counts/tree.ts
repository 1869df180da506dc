// Counts the files of a tree by folder, and finds its SQLite databases. It follows no link, and writes nothing.
import { createHash } from 'node:crypto';
import { lstat, opendir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { CountedSize } from '@idunn/authority';
import { DATABASE_NAME, pin } from '@idunn/kernel/ownership';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { bytesOf, readable } from '../exact/names.ts';
import { type DatabaseEngine, engineOf, filterFor, isCodeFolder, isPassingFolder } from './names.ts';
import { isSqlite } from './sqlite-pages.ts';
import { type SizeTally, sizeOf } from './tally.ts';

/**
 * The work that examining a tree may take, and what each step costs of it. A folder with a count of its own gets the
 * least. Beyond that, files are only counted.
 */
const WORK = { tree: 20_000, least: 200, directory: 20, status: 3, entry: 1 } as const;
const DEPTH_LIMIT = 32;
/** Down to this depth, each folder has a count of its own, unless it has too many siblings. */
const NAMED = { depth: 2, siblings: 24 } as const;
/** Down to this depth, the first files of a folder are looked at. Below it, only those named like a database are. */
const EXAMINED = { depth: 4, files: 32, folders: 200, entries: 10_000 } as const;

export interface TreeOrders {
  /** The root's name, as the operator has written it. */
  readonly name: string;
  /** Whether a path is none of the app's data, such as a file that the repository provides. */
  readonly isGiven?: (path: string) => boolean;
  /** Also enters caches and temporary folders, where an app may begin a database by mistake. */
  readonly entersAll?: boolean;
  /** Gets the path of each file that is counted. */
  readonly onFile?: (path: string) => void;
  /** Until this is aborted, the walk counts beyond its budget of work. */
  readonly inFull: AbortSignal;
  readonly signal: AbortSignal;
}

/** A folder near the top. */
export interface FolderLayout {
  readonly names: readonly string[];
  readonly files: number;
  /** Changes with the names below it, and with its first files. */
  readonly stamp: string;
}

export interface CountedTree {
  readonly sizes: CountedSize[];
  readonly databases: string[];
  readonly layouts: Map<string, FolderLayout>;
  readonly engines: { readonly path: string; readonly engine: DatabaseEngine }[];
}

/** `directory` is the path of a pinned directory. Throws if a folder cannot be read. */
export async function readTree(directory: string, orders: TreeOrders): Promise<CountedTree> {
  const walk = new TreeWalk(orders);
  await walk.visit(directory, { path: '', depth: 0, isNamed: true, workLimit: WORK.tree });
  return walk.tree;
}

interface Visit {
  readonly path: string;
  readonly depth: number;
  readonly isNamed: boolean;
  /** The walk examines no further folder here once its work has reached this. */
  readonly workLimit: number;
}

/** What a folder holds that may be data. `files` are among its first entries, and `further` counts the others. */
interface Listing {
  readonly files: readonly string[];
  readonly further: number;
  readonly folders: readonly string[];
  readonly engine: DatabaseEngine | undefined;
  readonly hasDatabases: boolean;
  readonly isWhole: boolean;
}

class TreeWalk {
  readonly tree: CountedTree = { sizes: [], databases: [], layouts: new Map(), engines: [] };
  readonly #orders: TreeOrders;
  #work = 0;

  constructor(orders: TreeOrders) {
    this.#orders = orders;
  }

  async visit(directory: string, { path, depth, isNamed, workLimit }: Visit): Promise<SizeTally & { stamp: string }> {
    const { signal, isGiven, onFile, inFull } = this.#orders;
    signal.throwIfAborted();
    const isExamined = isNamed || this.#work < workLimit;
    const { files: plain, further, folders, engine, hasDatabases, isWhole } = await this.#list(directory, path);
    if (isExamined) this.#work += WORK.directory + WORK.entry * (plain.length + folders.length);
    if (engine !== undefined) this.tree.engines.push({ path, engine });
    const pathOf = (name: string): string => join(path, readable(name));

    const isOwn = (name: string): boolean => engine === undefined && isGiven?.(pathOf(name)) !== true;
    const mayBeDatabase = depth <= EXAMINED.depth ? isOwn : () => false;
    const { databases, stamps } = await this.#examine(
      directory,
      isExamined && hasDatabases ? plain : [],
      mayBeDatabase,
    );
    this.tree.databases.push(...databases.map(pathOf));
    const files = plain.filter((name) => isOwn(name) && !databases.includes(name));
    if (onFile) for (const name of files) onFile(pathOf(name));
    const own = { count: files.length + further, estimate: files.length + further, isExact: isWhole };

    const namesEach = isNamed && depth < NAMED.depth && folders.length <= NAMED.siblings;
    const hash = createHash('sha256').update(JSON.stringify([files, folders, stamps]));
    const below = { count: 0, estimate: 0, isExact: true };
    let entered = 0;
    for (const name of folders) {
      if (depth >= DEPTH_LIMIT || (!namesEach && entered > 0 && this.#work >= workLimit && inFull.aborted)) break;
      entered++;
      await using inner = await pin(Buffer.concat([Buffer.from(`${directory}/`), bytesOf(name)]));
      if (!inner?.status.isDirectory()) continue;
      // A large folder must leave work for its siblings, which have counts of their own.
      const share = namesEach ? this.#work + Math.max(WORK.least, (workLimit - this.#work) / 2) : workLimit;
      const visit = { path: pathOf(name), depth: depth + 1, isNamed: namesEach, workLimit: share };
      const { count, estimate, isExact, stamp } = await this.visit(inner.path, visit);
      below.count += count;
      below.estimate += estimate;
      below.isExact &&= isExact;
      hash.update(stamp);
    }

    const all = {
      count: own.count + below.count,
      estimate: own.estimate + (entered === 0 ? 0 : (below.estimate * folders.length) / entered),
      isExact: own.isExact && below.isExact && entered === folders.length,
      stamp: hash.digest('hex'),
    };
    const size = sizeOf(path, namesEach ? own : all);
    if (isNamed && (size.count > 0 || size.estimate !== undefined)) this.tree.sizes.push(size);
    const hasRoom = depth <= EXAMINED.depth && this.tree.layouts.size < EXAMINED.folders;
    if (isExamined && (depth <= NAMED.depth || hasRoom)) {
      const names = [...files, ...databases, ...folders.filter(isOwn)].toSorted().slice(0, EXAMINED.files);
      this.tree.layouts.set(path, { names, files: all.count, stamp: all.stamp });
    }
    return all;
  }

  async #list(directory: string, path: string): Promise<Listing> {
    const { name: root, isGiven, entersAll, inFull } = this.#orders;
    const { isCounted, hasDatabases } = filterFor([basename(root), ...path.split('/')]);
    const isSkipped = entersAll ? isCodeFolder : isPassingFolder;
    const listing = { files: [] as string[], further: 0, folders: [] as string[], hasDatabases, isWhole: true };
    let engine: DatabaseEngine | undefined;
    let seen = 0;
    // Each character of a name stands for one byte.
    for await (const entry of await opendir(directory, { encoding: 'latin1', bufferSize: 512 })) {
      const { name } = entry;
      const isFurther = ++seen > EXAMINED.entries;
      if (isFurther && inFull.aborted) {
        listing.isWhole = false;
        break;
      }
      engine ??= engineOf(name);
      if (name.startsWith(OWN_FILES)) continue;
      if (entry.isDirectory() && !isSkipped(name)) listing.folders.push(name);
      if (!entry.isFile() || !isCounted(name)) continue;
      if (!isFurther) listing.files.push(name);
      else if (isGiven?.(join(path, readable(name))) !== true) listing.further++;
    }
    const ofEngine = engine !== undefined && { further: 0, folders: [] };
    return { ...listing, engine, files: listing.files.toSorted(), folders: listing.folders.toSorted(), ...ofEngine };
  }

  /** Finds the databases among a folder's files, and notes the size and the time of the files that it looks at. */
  async #examine(directory: string, names: readonly string[], mayBeDatabase: (name: string) => boolean) {
    const likely = names.filter((name) => DATABASE_NAME.test(name));
    const examined = [...new Set([...likely, ...names.filter(mayBeDatabase)])].slice(0, EXAMINED.files);
    this.#work += WORK.status * examined.length;
    const looks = examined.map(async (name) => {
      // A file that is gone, or whose name is not UTF-8, has no status.
      const file = `${directory}/${readable(name)}`;
      const { size = 0, mtimeMs = 0 } = (await lstat(file).catch(() => null)) ?? {};
      return { name, stamp: `${size} ${mtimeMs}`, isDatabase: size > 0 && size % 512 === 0 && (await isSqlite(file)) };
    });
    const seen = await Promise.all(looks);
    return { databases: seen.flatMap((one) => (one.isDatabase ? one.name : [])), stamps: seen.map((one) => one.stamp) };
  }
}
