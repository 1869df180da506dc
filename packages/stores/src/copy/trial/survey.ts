import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { DATABASE_NAME, type SyncPinned } from '@idunn/kernel/ownership';
import { isDatabase, pinDirectory } from '@idunn/kernel/state-files';
import { type CopyOrders, sourceAt } from '../copy-orders.ts';

/** Up to this size a directory is copied, because that costs no more than an overlay. */
const SMALL = { entries: 100, bytes: 16 * 1024 * 1024 } as const;
/** Past its first entries, the survey reads only names, and only this many. */
const SEARCHED = { directories: 200, names: 20_000 } as const;
/** Past this many databases, only those in use count. The overlay copies any other when the program writes it. */
const IDLE_DATABASES = 20;
const LOG_NAME = /-(?:wal|journal)$/;

export interface FilesSurvey {
  readonly isLarge: boolean;
  /** The owners of the first entries, each as `UID:GID`. */
  readonly owners: ReadonlySet<string>;
  /** The paths of the databases, relative to the store. In a large directory, those that lie deep may be missing. */
  readonly databases: readonly string[];
}

/**
 * Finds a file store's databases and owners, and whether it is large. The search is breadth first, and stops at the
 * limits in `SEARCHED`.
 */
export function survey(top: SyncPinned, orders: Pick<CopyOrders, 'as' | 'owners'>): FilesSurvey {
  const directories = ['.'];
  const databases = new Set<string>();
  const owners = new Set<string>();
  let nameCount = 0;
  let bytes = 0;
  for (const [index, parent] of directories.entries()) {
    if (index >= SEARCHED.directories || nameCount >= SEARCHED.names) break;
    using directory = pinDirectory(top.path, parent);
    if (directory === null) continue;
    for (const entry of readdirSync(directory.path, { withFileTypes: true })) {
      const isAmongFirst = ++nameCount <= SMALL.entries;
      const status = isAmongFirst ? lstatSync(`${directory.path}/${entry.name}`, { throwIfNoEntry: false }) : undefined;
      if (status !== undefined) owners.add(`${status.uid}:${status.gid}`);
      if (entry.isDirectory()) directories.push(join(parent, entry.name));

      const hasDatabaseName =
        LOG_NAME.test(entry.name) || (databases.size < IDLE_DATABASES && DATABASE_NAME.test(entry.name));
      if (!entry.isFile() || !(isAmongFirst || hasDatabaseName)) continue;
      const name = entry.name.replace(LOG_NAME, '');
      const file = sourceAt(`${directory.path}/${name}`, orders);
      const isFile = lstatSync(file.name, { throwIfNoEntry: false })?.isFile() === true;
      if (isFile && isDatabase(file)) databases.add(join(parent, name));
      else bytes += status?.size ?? 0;
    }
  }
  return { isLarge: nameCount > SMALL.entries || bytes > SMALL.bytes, owners, databases: [...databases] };
}
