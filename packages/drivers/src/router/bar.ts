import { readdir, readFile, readlink } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { Bar, ListenAddress } from '@idunn/release';

/** Below it the kernel asks for a privilege, unless the machine says otherwise. */
const PRIVILEGED_BELOW = 1_024;
/** A row of /proc/net/tcp whose fourth field says so is a socket that listens. */
const LISTENS = '0A';

/**
 * Why the router could not listen on an address; `null`: it can, or does. The address is tried only where /proc gives a
 * reason to: a port that nobody listens on is left alone.
 */
export async function barTo(address: ListenAddress, routerPid: number): Promise<Bar | null> {
  const { host, port } = address;
  const sockets = await listening(port);
  if (port >= PRIVILEGED_BELOW && sockets.size === 0) return null;
  if (await holds(routerPid, sockets)) return null;
  const fault = await tryOn(address);
  if (fault === 'EACCES') return { kind: 'forbidden', because: `this user may not listen on port ${port}` };
  if (fault !== 'EADDRINUSE') return null;
  const who = await holderOf(sockets);
  return { kind: 'taken', because: `${who ?? 'another program'} listens on ${host}:${port}` };
}

/** The sockets that listen on the port, as the links of descriptors name them. */
async function listening(port: number): Promise<ReadonlySet<string>> {
  const found = new Set<string>();
  for (const table of ['tcp', 'tcp6']) {
    for (const row of (await text(`/proc/net/${table}`)).split('\n').slice(1)) {
      const [, local = '', , state, , , , , , inode = ''] = row.trim().split(/\s+/);
      const at = Number.parseInt(local.slice(local.lastIndexOf(':') + 1), 16);
      if (state === LISTENS && at === port) found.add(`socket:[${inode}]`);
    }
  }
  return found;
}

async function holds(pid: number, sockets: ReadonlySet<string>): Promise<boolean> {
  if (sockets.size === 0) return false;
  const directory = `/proc/${pid}/fd`;
  for (const descriptor of await readdir(directory).catch(() => [])) {
    if (sockets.has(await readlink(`${directory}/${descriptor}`).catch(() => ''))) return true;
  }
  return false;
}

/** The program behind a socket, where it is ours to see. */
async function holderOf(sockets: ReadonlySet<string>): Promise<string | null> {
  for (const name of await readdir('/proc')) {
    const pid = Number(name);
    if (!Number.isInteger(pid) || !(await holds(pid, sockets))) continue;
    return `${(await text(`/proc/${pid}/comm`)).trim()} (process ${pid})`;
  }
  return null;
}

const tryOn = ({ host, port }: ListenAddress): Promise<string | null> =>
  new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(null)));
  });

/** Nothing of a process that is gone, or that is not for us to see. */
const text = (file: string): Promise<string> => readFile(file, 'latin1').catch(() => '');
