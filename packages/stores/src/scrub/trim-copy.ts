import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { messageOf } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { isDatabase, SIDE_FILE } from '@idunn/kernel/state-files';
import { rewriteSqlite } from './sqlite.ts';

export interface TrimOrders {
  /** A private directory in which no program runs any more. */
  readonly copy: string;
  readonly state: StateContract;
  readonly keepsUploads: boolean;
  /** A free path on the copy's disk. With it, every SQLite database is rewritten, also one among the uploads. */
  readonly draft?: string;
}

/** Deletes from a copy all but its databases, and its file stores if they are wanted. It follows no link. */
export async function trimCopy(orders: TrimOrders, directory = '.'): Promise<void> {
  const { copy, state, keepsUploads, draft } = orders;
  const keptStores = state.stores.filter(({ kind }) => kind === 'sqlite' || keepsUploads);
  const isStore = (path: string): boolean => keptStores.some((store) => store.path === path);
  for (const path of readdirSync(join(copy, directory)).map((name) => join(directory, name))) {
    const name = join(copy, path);
    const status = lstatSync(name, { throwIfNoEntry: false });
    // A rewrite has deleted this side file.
    if (status === undefined) continue;
    const isUpload = keptStores.some((store) => store.kind === 'files' && path.startsWith(`${store.path}/`));
    const containsStore = status.isDirectory() && keptStores.some((store) => store.path.startsWith(`${path}/`));
    if (!isUpload && !containsStore && !isStore(path)) {
      // Keep a side file of an existing database store. The rewrite of that database needs its log, and then deletes
      // it.
      const database = path.replace(SIDE_FILE, '');
      if (!isStore(database) || !lstatSync(join(copy, database), { throwIfNoEntry: false })) await removeTree(name);
    } else if (status.isDirectory()) await trimCopy(orders, path);
    else if (draft !== undefined && status.isFile() && (isStore(path) || isDatabase({ name, isForeign: false }))) {
      try {
        rewriteSqlite(name, draft);
      } catch (error) {
        throw new Error(`${path}: ${messageOf(error)}`, { cause: error });
      }
    }
  }
}
