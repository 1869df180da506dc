import { existsSync, lstatSync, mkdirSync, statfsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { resultCodeOf } from '@idunn/kernel';
import type { StateStore } from '@idunn/release';
import { pinDirectory, pinFile } from '../no-follow.ts';
import { copyDatabase } from './copy-database.ts';
import type { CopyAnswer, CopyOrders } from './copy-orders.ts';
import { copyTree, ownLike, sizeOfTree } from './copy-tree.ts';
import { damageOf } from './damage.ts';
import { sourceAt } from './source-file.ts';
import { outermost } from './stores.ts';

/** So much of a disk is left free whatever is copied. */
export const RESERVE_BYTES = 67_108_864;
/** So many flaws are named, each in so many characters. */
const FLAWS_LIMIT = 20;
const FLAW_CHARACTERS = 512;

/** Copies the stores of a state that are there; measures all of them, and the disk, before it writes anything. */
export async function copyState(orders: CopyOrders): Promise<CopyAnswer> {
  if (orders.checksOnly === true) {
    const because = damageIn(orders.from, orders.stores);
    return because === null ? { kind: 'copied', bytes: 0 } : { kind: 'failed', because };
  }
  const { to, limitBytes } = orders;
  const stores = outermost(orders.stores);
  const bytes = stores.reduce((sum, store) => sum + sizeOf(store, orders), 0);
  if (bytes > limitBytes) return { kind: 'too-large', bytes };
  const { bavail, bsize } = statfsSync(dirname(to));
  const freeBytes = bavail * bsize;
  if (bytes + RESERVE_BYTES > freeBytes) return { kind: 'no-space', bytes, freeBytes };
  for (const store of stores) makeDirectory(dirname(store.path), orders);
  const flaws: string[] = [];
  for (const store of stores) {
    await copyStore(store, orders, (path, flaw) => {
      if (flaws.length < FLAWS_LIMIT) flaws.push(`${join(store.path, path)} ${flaw}`.slice(0, FLAW_CHARACTERS));
    });
  }
  const damage = orders.isKept === true ? damageIn(to, orders.stores) : null;
  if (damage !== null) return { kind: 'failed', because: damage };
  return { kind: 'copied', bytes, ...(flaws.length === 0 ? {} : { flaws }) };
}

/** The first declared database of a private copy that SQLite finds damaged, in words; `null` if none is. */
export function damageIn(copy: string, stores: readonly StateStore[]): string | null {
  for (const { kind, path } of stores) {
    if (kind !== 'sqlite' || !existsSync(join(copy, path))) continue;
    using directory = pinDirectory(copy, dirname(path));
    const damage = damageOf(`${directory?.path}/${basename(path)}`);
    if (damage !== null) return `the database ${path} is damaged: ${damage}`;
  }
  return null;
}

function makeDirectory(path: string, orders: CopyOrders): void {
  if (path !== '.') makeDirectory(dirname(path), orders);
  mkdirSync(join(orders.to, path), { recursive: true, mode: 0o700 });
  using original = pinDirectory(orders.from, path);
  if (original !== null) ownLike(original.status, join(orders.to, path));
}

async function copyStore(
  { kind, path }: StateStore,
  orders: CopyOrders,
  onFlaw: (path: string, flaw: string) => void,
): Promise<void> {
  const target = join(orders.to, path);
  using directory = pinDirectory(orders.from, kind === 'files' ? path : dirname(path));
  if (directory === null) return;
  if (kind === 'files') return await copyTree(directory, target, orders, onFlaw);
  const name = `${directory.path}/${basename(path)}`;
  using database = pinFile(name);
  if (database === null) return;
  try {
    await copyDatabase(sourceAt(name, orders), target);
  } catch (error) {
    // SQLite's own messages name no file.
    if (error instanceof Error && resultCodeOf(error) !== null) error.message = `${path}: ${error.message}`;
    throw error;
  }
  ownLike(database.status, target);
}

function sizeOf({ kind, path }: StateStore, { from, limitBytes }: CopyOrders): number {
  using directory = pinDirectory(from, kind === 'files' ? path : dirname(path));
  if (directory === null) return 0;
  if (kind === 'files') return sizeOfTree(directory, limitBytes);
  const size = (ending: string): number =>
    lstatSync(`${directory.path}/${basename(path)}${ending}`, { throwIfNoEntry: false })?.size ?? 0;
  return size('') + size('-wal');
}
