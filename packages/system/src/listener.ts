import { readdir, readFile, readlink } from 'node:fs/promises';
import { sharedRead } from '@idunn/kernel/ownership';

/** Who listens on a path: nobody, the process in question, or another process. */
export type ListenerOwner = 'nobody' | 'own' | 'foreign';

/** `__SO_ACCEPTCON` of /proc/net/unix: the socket listens. */
const ACCEPTS_CONNECTIONS = 0x10000;
/** The flags, the inode and the path in a line of that file. */
const SOCKET_LINE = /^\S+ \S+ \S+ (\S+) \S+ \S+ +(\d+) (.+)$/;

/** Inodes of the sockets that listen, by the path that they were bound to. */
export function parseListeners(text: string): ReadonlyMap<string, readonly string[]> {
  const listeners = new Map<string, string[]>();
  for (const line of text.split('\n')) {
    const fields = SOCKET_LINE.exec(line);
    if (fields === null) continue;
    const [, flags = '0', inode = '', path = ''] = fields;
    if ((Number.parseInt(flags, 16) & ACCEPTS_CONNECTIONS) === 0) continue;
    listeners.set(path, [...(listeners.get(path) ?? []), inode]);
  }
  return listeners;
}

const listeners = sharedRead(async () => parseListeners(await readFile('/proc/net/unix', 'utf8')));

/**
 * The paths of this network namespace's sockets, also of those that take datagrams. Any process can choose them, and
 * some no longer exist.
 */
export async function boundPaths(): Promise<readonly string[]> {
  const lines = (await readFile('/proc/net/unix', 'utf8')).split('\n');
  return [...new Set(lines.flatMap((line) => SOCKET_LINE.exec(line)?.[3] ?? []))].filter((path) =>
    path.startsWith('/'),
  );
}

/**
 * Whether the process owns every listener on a socket path. A listener still counts after its file was unlinked and
 * replaced. Another user can force the result `foreign`, so try `peerOf` first.
 */
export async function listenerOwner(pid: number, path: string): Promise<ListenerOwner> {
  const inodes = (await listeners()).get(path) ?? [];
  if (inodes.length === 0) return 'nobody';
  const processSockets = new Set(await socketsOf(pid));
  return inodes.every((inode) => processSockets.has(inode)) ? 'own' : 'foreign';
}

/** Inodes of the sockets that a process has open; none when it is gone. */
async function socketsOf(pid: number): Promise<readonly string[]> {
  const directory = `/proc/${pid}/fd`;
  const names = await readdir(directory).catch(() => []);
  const links = await Promise.all(names.map((name) => readlink(`${directory}/${name}`).catch(() => '')));
  return links.flatMap((link) => /^socket:\[(\d+)\]$/.exec(link)?.[1] ?? []);
}
