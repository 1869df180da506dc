import { lstatSync, readdirSync, readlinkSync, type Stats } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isErrno } from '@idunn/kernel';
import { pinSync, type SyncPinned } from '@idunn/kernel/ownership';
import { SIDE_FILES } from '@idunn/kernel/state-files';
import { ENTRIES_LIMIT } from './lists.ts';

/** Leaves room for the path of the directory in which another machine makes the copy. */
const PATH_LIMIT_BYTES = 3_000;
/** The depth is limited because the scan keeps a file descriptor open for each directory above an entry. */
const DEPTH_LIMIT = 256;
/** The scan yields to the event loop after this many entries. */
const SLICE = 500;

/** The metadata of one entry in a tree. */
export interface Found {
  readonly kind: 'directory' | 'file' | 'link';
  /** The path in the form that the bucket's file lists use. */
  readonly path: string;
  /** Excludes a file's setuid and setgid bits, because on another machine the file has another owner. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly size: number;
  readonly modifiedMs: number;
  readonly fingerprint: string;
  /** The target, if the entry is a symlink. */
  readonly target: string;
}

export interface ScanOptions {
  /** Stores inside this one, which are left out. */
  readonly inner?: readonly string[];
  readonly signal?: AbortSignal;
  /** Called before a directory is read. */
  readonly onDirectory?: (directory: SyncPinned, path: string) => void;
}

export const bytesOf = (directory: string, path: string): Buffer =>
  Buffer.concat([Buffer.from(`${directory}/`), Buffer.from(path, 'latin1')]);
export const shown = (path: string): string => Buffer.from(path, 'latin1').toString();

/** The paths of inner stores, and of what SQLite keeps beside them. */
export const leftOutOf = (inner: readonly string[]): ReadonlySet<string> =>
  new Set(inner.flatMap((path) => ['', ...SIDE_FILES].map((side) => Buffer.from(path + side).toString('latin1'))));

/** Changes with every write. A program can set mtime back, but not ctime. */
export const fingerprintOf = ({ ino, size, mtimeMs, ctimeMs }: Stats): string => `${ino}:${size}:${mtimeMs}:${ctimeMs}`;

/**
 * Lists every entry, parents first, sorted by name. Skips sockets, fifos and devices. Reads each directory through its
 * own descriptor, so that a symlink cannot be swapped in.
 */
export async function scan(top: SyncPinned, { inner = [], signal, onDirectory }: ScanOptions = {}): Promise<Found[]> {
  const leftOut = leftOutOf(inner);
  const all: Found[] = [];
  async function enter(directory: SyncPinned, above: string, depth: number): Promise<void> {
    if (depth > DEPTH_LIMIT) throw new Error(`it is more than ${DEPTH_LIMIT} directories deep`);
    all.push(foundAt('directory', above, directory.status));
    onDirectory?.(directory, above);
    for (const own of readdirSync(directory.path, 'latin1').sort()) {
      const path = above === '.' ? own : `${above}/${own}`;
      if (leftOut.has(path)) continue;
      if (all.length >= ENTRIES_LIMIT) throw new Error(`it has more than ${ENTRIES_LIMIT} entries`);
      if (path.length > PATH_LIMIT_BYTES) throw new Error(`it has a path of more than ${PATH_LIMIT_BYTES} bytes`);
      if (all.length % SLICE === 0) await nextTurn(undefined, { signal });
      const name = Buffer.from(`${directory.path}/${own}`, 'latin1');
      try {
        const status = lstatSync(name);
        if (status.isFile()) all.push(foundAt('file', path, status));
        else if (status.isSymbolicLink()) all.push(foundAt('link', path, status, readlinkSync(name, 'latin1')));
        else if (status.isDirectory()) {
          using below = pinSync(name);
          if (below?.status.isDirectory() === true) await enter(below, path, depth + 1);
        }
      } catch (error) {
        // The entry was deleted, or is no longer a symlink.
        if (!isErrno(error, 'ENOENT', 'EINVAL')) throw about(path, error);
      }
    }
  }
  await enter(top, '.', 0);
  return all;
}

export const foundAt = (kind: Found['kind'], path: string, status: Stats, target = ''): Found => ({
  kind,
  path,
  mode: status.mode & (kind === 'directory' ? 0o3777 : 0o777),
  uid: status.uid,
  gid: status.gid,
  size: status.size,
  modifiedMs: Math.round(status.mtimeMs),
  fingerprint: fingerprintOf(status),
  target,
});

/** Pins an entry without following symlinks. Returns `null` if it does not exist. */
export function pinBelow(top: SyncPinned, path: string): SyncPinned | null {
  let pinned = pinSync(`${top.path}/.`);
  for (const name of path.split('/')) {
    using above = pinned;
    if (above?.status.isDirectory() !== true) return null;
    pinned = pinSync(bytesOf(above.path, name));
  }
  return pinned;
}

/** Replaces the descriptor path in an error's message with the entry's path. */
export function about(path: string, error: unknown): unknown {
  if (error instanceof Error) error.message = error.message.replace(/'\/proc\/self\/fd\/.*'/, () => shown(path));
  return error;
}
