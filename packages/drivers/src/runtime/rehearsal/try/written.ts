import { type Dirent, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasSqliteHeader } from '@idunn/kernel/ownership';
import type { ObservedWrite } from '@idunn/release';
import type { ExplorationOrders, ExplorerResult } from './orders.ts';

const LIMITS = { searched: 500_000, listed: 500, inDirectory: 10 } as const;
/** The mounts that are not searched. /var/tmp is either /tmp again, or just as short-lived. */
const IGNORED = /^\/(?:proc|sys|dev|var\/tmp)(?:\/|$)/;

/**
 * Lists the sandbox's writable mounts now, and returns a function that lists what was written since. This one method
 * covers the release's overlay, the stores, and a container's own layer and volumes.
 */
export function watchWrites(places: ExplorationOrders['places'], sinceMs: number, skipped: readonly string[]) {
  const mounts = new Map<string, boolean>();
  for (const line of readFileSync('/proc/self/mountinfo', 'utf8').trim().split('\n')) {
    const [, , , , escaped = '', options = ''] = line.split(' ');
    const point = escaped.replaceAll(/\\(\d{3})/g, (_, octal: string) =>
      String.fromCharCode(Number.parseInt(octal, 8)),
    );
    mounts.set(point, options.startsWith('rw') && !IGNORED.test(point) && !skipped.includes(point));
  }

  /** Walks the writable mounts breadth first, so that the limit cuts off the deepest entries. */
  function* walk(): Generator<readonly [path: string, entry: Dirent]> {
    const directories = [...mounts].flatMap(([point, isWritable]) => (isWritable ? point : []));
    let left: number = LIMITS.searched;
    for (const directory of directories) {
      for (const entry of entriesOf(directory)) {
        const path = join(directory, entry.name);
        // A nested mount is walked separately. /etc is skipped, because an image's entry script rewrites its settings
        // at each start.
        if (mounts.has(path) || path === '/etc') continue;
        if (left-- === 0) return;
        if (entry.isDirectory()) directories.push(path);
        yield [path, entry];
      }
    }
  }

  const before = new Set(Array.from(walk(), ([path]) => path));
  return async (): Promise<Pick<ExplorerResult, 'written' | 'unseen'>> => {
    const written = new Map<string, ObservedWrite>();
    const counts = new Map<string, number>();
    let isCut = before.size === LIMITS.searched;
    for (const [path, entry] of walk()) {
      const existed = before.has(path);
      const isListed = entry.isFile() || (entry.isDirectory() && !existed && entriesOf(path).length === 0);
      const status = isListed ? orNone(() => lstatSync(path)) : undefined;
      if (status === undefined || (existed && status.ctimeMs <= sinceMs)) continue;

      const kind = entry.isDirectory() ? 'directory' : (await hasSqliteHeader(path)) ? 'sqlite' : 'file';
      const count = (counts.get(entry.parentPath) ?? 0) + 1;
      counts.set(entry.parentPath, count);
      // SQLite databases have a higher limit, so that the files of a cache cannot crowd them out.
      const isFull = kind === 'sqlite' ? written.size >= 2 * LIMITS.listed : written.size >= LIMITS.listed;
      isCut ||= isFull;
      if (isFull || (count > LIMITS.inDirectory && kind !== 'sqlite')) continue;

      const holder = places.find((one) => `${path}/`.startsWith(`${one.path}/`));
      const where = {
        place: 'elsewhere',
        store: null,
        ...holder,
        path: path.slice(holder ? holder.path.length + 1 : 0),
      } as const;
      // A container sees a store at two paths. Both give the same key here, so each write is listed once.
      written.set(JSON.stringify(where), { ...where, kind, bytes: entry.isFile() ? status.size : 0, existed });
    }
    const reason = 'There were too many files to list them all.';
    return { written: [...written.values()], unseen: isCut ? [{ what: 'written', reason }] : [] };
  };
}

const entriesOf = (path: string): Dirent[] => orNone(() => readdirSync(path, { withFileTypes: true })) ?? [];

/** Returns `undefined` if a read fails. The app still runs, and may delete or close any path meanwhile. */
function orNone<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
