// Counts the files of a tree by folder, and finds its SQLite databases. It follows no link, and writes nothing.
import { createHash } from 'node:crypto';
import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import type { CountedSize } from '@idunn/authority';
import { DATABASE_NAME } from '@idunn/kernel/ownership';
import { readable } from '../exact/names.ts';
import { type ListingOrders, listFolder, pinInner } from './listing.ts';
import type { DatabaseEngine } from './names.ts';
import { isSqlite } from './sqlite-pages.ts';
import { type SizeTally, sizeOf } from './tally.ts';

/**
 * The work that examining a tree may take, and what each step costs of it. A folder with a count of its own gets the
 * least. Beyond that, files are only counted.
 */
const WORK = { tree: 20_000, least: 200, directory: 20, status: 3, entry: 1 } as const;
export const DEPTH_LIMIT = 32;
/** Down to this depth, each folder has a count of its own, unless it has too many siblings. */
const NAMED = { depth: 2, siblings: 24 } as const;
/** Down to this depth, the first files of a folder are looked at. Below it, only those named like a database are. */
const EXAMINED = { depth: 4, files: 32, folders: 200 } as const;

export interface TreeOrders extends ListingOrders {
  /** Gets the path of each file that is counted. */
  readonly onFile?: (path: string) => void;
  readonly signal: AbortSignal;
}

/** A folder that has a count of its own. */
export interface NamedFolder {
  readonly path: string;
  readonly size: CountedSize;
  /** Whether the count includes the folders below it. */
  readonly hasSubfolders: boolean;
}

/** A folder near the top. */
export interface FolderLayout {
  readonly names: readonly string[];
  readonly files: number;
  /** Changes with the names below it, and with its first files. */
  readonly stamp: string;
}

export interface CountedTree {
  readonly named: NamedFolder[];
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

class TreeWalk {
  readonly tree: CountedTree = { named: [], databases: [], layouts: new Map(), engines: [] };
  readonly #orders: TreeOrders;
  #work = 0;

  constructor(orders: TreeOrders) {
    this.#orders = orders;
  }

  async visit(directory: string, { path, depth, isNamed, workLimit }: Visit): Promise<SizeTally & { stamp: string }> {
    const { signal, isGiven, onFile, inFull } = this.#orders;
    signal.throwIfAborted();
    const isExamined = isNamed || this.#work < workLimit;
    const listing = await listFolder(directory, path, this.#orders);
    const { files: plain, further, folders, engine, hasDatabases, isWhole } = listing;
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
      await using inner = await pinInner(directory, name);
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
    if (isNamed && (size.count > 0 || size.estimate !== undefined))
      this.tree.named.push({ path, size, hasSubfolders: !namesEach });
    const hasRoom = depth <= EXAMINED.depth && this.tree.layouts.size < EXAMINED.folders;
    if (isExamined && (depth <= NAMED.depth || hasRoom)) {
      const names = [...files, ...databases, ...folders.filter(isOwn)].toSorted().slice(0, EXAMINED.files);
      this.tree.layouts.set(path, { names, files: all.count, stamp: all.stamp });
    }
    return all;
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
