// Runs in the archiver, on a private copy of a Compose project's data that no container has mounted.
import { isUtf8 } from 'node:buffer';
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { isWithin, messageOf } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { isDatabase, SIDE_FILE, serverOf } from '@idunn/kernel/state-files';
import { rewriteSqlite } from './sqlite.ts';

/** The files that a database server leaves when it has stopped. `serverOf` recognizes only one that runs. */
const SERVER_FILE = /^(?:PG_VERSION|ibdata1|WiredTiger|appendonlydir|.*\.rdb)$/;

export interface ProjectTrimOrders {
  readonly data: string;
  /** The mounted paths, and the paths that never stay, such as a database server's. Both are relative to `data`. */
  readonly mounts: readonly string[];
  readonly withheld: readonly string[];
  /** A SQLite database that was last written before this time has not been scrubbed. */
  readonly changedSinceMs: number;
  readonly keepsUploads: boolean;
  /** A free path on the copy's disk. */
  readonly draft: string;
  /** By name, the values that neither a file that stays nor a dump may hold. */
  readonly secrets: Readonly<Record<string, readonly string[]>>;
  readonly dumps: readonly { readonly title: string; readonly file: string }[];
}

/** Keeps only rewritten SQLite databases, and the uploads if they are wanted. Throws at a secret. Follows no link. */
export async function trimProject(orders: ProjectTrimOrders): Promise<void> {
  for (const { title, file } of orders.dumps) await checkNoSecret(orders, file, title);
  await trimDirectory(orders, '.');
}

/** Trims a directory, and returns whether it stays. */
async function trimDirectory(orders: ProjectTrimOrders, directory: string): Promise<boolean> {
  const place = join(orders.data, directory);
  // Nothing below could address such a name, so its file would stay unseen.
  for (const name of readdirSync(place, 'buffer').filter((one) => !isUtf8(one)))
    await removeTree(Buffer.concat([Buffer.from(`${place}/`), name]));
  // In this order, a database is rewritten before its log would be deleted.
  const names = readdirSync(place).toSorted();
  const isMounted = orders.mounts.some((mount) => isWithin(directory, mount));
  // The files of any other server keep deleted rows and production's passwords, and Idunn cannot rewrite them.
  if (isMounted && names.some((name) => SERVER_FILE.test(name) || serverOf(join(place, name), 1) !== null))
    return false;
  for (const name of names) if (!(await trimEntry(orders, join(directory, name)))) await removeTree(join(place, name));
  return (isMounted && orders.keepsUploads) || readdirSync(place).length > 0;
}

/** Trims an entry, and returns whether it stays. */
async function trimEntry(orders: ProjectTrimOrders, path: string): Promise<boolean> {
  const { data, mounts, withheld, keepsUploads, draft } = orders;
  const name = join(data, path);
  const status = lstatSync(name, { throwIfNoEntry: false });
  if (status === undefined || withheld.includes(path)) return false;
  if (status.isDirectory()) return trimDirectory(orders, path);
  if (!mounts.some((mount) => isWithin(path, mount))) return false;
  if (!status.isFile()) return keepsUploads;
  if (isDatabase({ name, isForeign: false })) {
    if (!wasChanged(name, orders.changedSinceMs)) return false;
    try {
      rewriteSqlite(name, draft);
    } catch (error) {
      throw new Error(`${path}: ${messageOf(error)}`, { cause: error });
    }
  } else if (!keepsUploads || SIDE_FILE.test(path)) return false;
  await checkNoSecret(orders, name, path);
  return true;
}

/** Whether a database or its log was written since a time. An empty log does not count, because a reader leaves one. */
const wasChanged = (database: string, sinceMs: number): boolean =>
  [database, `${database}-wal`].some((file) => {
    const status = lstatSync(file, { throwIfNoEntry: false });
    return status !== undefined && status.size > 0 && status.mtimeMs >= sinceMs;
  });

async function checkNoSecret({ secrets }: ProjectTrimOrders, file: string, title: string): Promise<void> {
  const longest = Math.max(
    0,
    ...Object.values(secrets)
      .flat()
      .map((value) => Buffer.byteLength(value)),
  );
  if (longest === 0) return;
  let window = Buffer.alloc(0);
  for await (const chunk of fileChunks(file)) {
    window = Buffer.concat([window.subarray(-longest), chunk]);
    for (const [name, values] of Object.entries(secrets)) {
      if (!values.some((value) => window.includes(value))) continue;
      throw new Error(`${title} holds production’s ${name}. Scrub it, or share it under [previews.environment]`);
    }
  }
}
