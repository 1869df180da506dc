import { closeSync, constants, fstatSync, lstatSync, openSync, type Stats, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { Socket } from 'node:net';
import { dirname } from 'node:path';
import { O_PATH } from '../system/open-flags.ts';
import { ON_WINDOWS } from '../system/platform.ts';

/**
 * `O_PATH` does not open the file itself. It never blocks on a fifo, and closing it keeps the POSIX locks that SQLite
 * holds on the file.
 */
const FLAGS = O_PATH | constants.O_NOFOLLOW;

interface Inode {
  /** Always refers to this inode, even after a rename. `${path}/NAME` works like `openat`, which Node lacks. */
  readonly path: string;
  /** For a symbolic link, the status of the link itself. */
  readonly status: Stats;
}

export type Pinned = Inode & AsyncDisposable;
export type SyncPinned = Inode & Disposable;

/** Pins the inode that a name refers to now, without following a final symlink. Returns `null` if it does not exist. */
export async function pin(name: string | Buffer): Promise<Pinned | null> {
  if (ON_WINDOWS) return byName(name);
  const handle = await open(name, FLAGS).catch(absentAsNull);
  if (handle === null) return null;
  try {
    return {
      path: `/proc/self/fd/${handle.fd}`,
      status: await handle.stat(),
      [Symbol.asyncDispose]: () => handle.close(),
    };
  } catch (error) {
    await handle.close();
    throw error;
  }
}

/** The synchronous version of `pin`. */
export function pinSync(name: string | Buffer): SyncPinned | null {
  if (ON_WINDOWS) return byName(name);
  try {
    const descriptor = openSync(name, FLAGS);
    return {
      path: `/proc/self/fd/${descriptor}`,
      status: fstatSync(descriptor),
      [Symbol.dispose]: () => closeSync(descriptor),
    };
  } catch (error) {
    return absentAsNull(error);
  }
}

/** Windows has no path for a descriptor. Idunn and its programs run as one user there, so no privilege is at risk. */
function byName(name: string | Buffer): (Pinned & SyncPinned) | null {
  const status = lstatSync(name, { throwIfNoEntry: false });
  if (status === undefined) return null;
  return { path: String(name), status, [Symbol.dispose]: () => {}, [Symbol.asyncDispose]: () => Promise.resolve() };
}

export function absentAsNull(error: unknown): null {
  if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
  throw error;
}

/**
 * Connects to a Unix socket in a program's directory, but only if the directory's owner created it. A symlink there
 * could send root to root's own sockets. On rejection, the socket fails like any refused connection.
 */
export function connectPinned(path: string, socket: Socket = new Socket()): Socket {
  try {
    using file = pinSync(path);
    // A program that runs as root may give its socket any owner.
    const isOwn = [0, file?.status.uid].includes(statSync(dirname(path)).uid);
    // Node connects to a path synchronously, so the pin is still open.
    if (file?.status.isSocket() === true && isOwn) return socket.connect(file.path);
    throw new Error(`${path} is ${file === null ? 'not there' : 'no socket of the program'}`);
  } catch (error) {
    return failConnect(socket, Object.assign(error as Error, { code: 'ECONNREFUSED', syscall: 'connect' }));
  }
}

/**
 * Keeps a socket connecting for one tick, then fails it. Node's HTTP clients do not accept a socket that has already
 * failed.
 */
export const failConnect = (socket: Socket, error: Error): Socket =>
  socket.connect({
    host: 'nowhere',
    port: 1,
    family: 4,
    lookup: (_name, _options, found) => void setImmediate(found, error, ''),
  });
