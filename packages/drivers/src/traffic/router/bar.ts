// Finds what would keep the router from listening on an address: a privileged port, or another program.
import { readdir, readFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { Bar, ListenAddress } from '@idunn/config';
import { type HeldSocket, isStillHeld, listeningOn, socketAmong } from '@idunn/kernel/ownership';

/** By default, the kernel requires a privilege for lower ports. */
const PRIVILEGED_BELOW = 1_024;
/**
 * Caches the router's own listeners, by port. Every plan checks them, and the kernel takes 10 ms to list its sockets.
 */
const ofRouter = new Map<number, HeldSocket>();

/**
 * Why the router could not listen on an address, or `null` if it can or already does. It tries to bind only if /proc
 * suggests a problem, so an unused port is left alone. `proxies` names the programs that may listen there, with their
 * own privileges. `routerPid` is `null` if the router must not be the listener.
 */
export async function barTo(
  address: ListenAddress,
  routerPid: number | null,
  proxies: readonly string[] = [],
): Promise<Bar | null> {
  const { host, port } = address;
  const cached = ofRouter.get(port);
  if (routerPid !== null && cached !== undefined && isStillHeld(cached)) return null;

  const sockets = await listeningOn(port);
  if ((port >= PRIVILEGED_BELOW || proxies.length > 0) && sockets.length === 0) return null;
  const routerSocket = routerPid === null ? null : await socketAmong(routerPid, sockets);
  if (routerSocket !== null) {
    ofRouter.set(port, routerSocket);
    return null;
  }

  const fault = await tryBind(address);
  if (fault === 'EACCES' && proxies.length === 0) {
    return { kind: 'forbidden', because: `this user may not listen on port ${port}` };
  }
  if (fault !== 'EADDRINUSE') return null;

  const holders = await holdersOf(sockets);
  // A holder that we cannot see may be the proxy, which runs as another user. If it is not, the proxy's driver refuses.
  if (proxies.length > 0 && (holders.length === 0 || holders.some(({ name }) => proxies.includes(name)))) return null;
  const who = holders[0] === undefined ? 'another program' : `${holders[0].name} (process ${holders[0].pid})`;
  return { kind: 'taken', because: `${who} listens on ${host}:${port}` };
}

/** The programs that hold the sockets, as far as this user can see them. */
async function holdersOf(sockets: readonly { readonly socket: string }[]): Promise<{ name: string; pid: number }[]> {
  const holders: { name: string; pid: number }[] = [];
  for (const name of await readdir('/proc')) {
    const pid = Number(name);
    if (!Number.isInteger(pid) || (await socketAmong(pid, sockets)) === null) continue;
    holders.push({ name: (await readOrEmpty(`/proc/${pid}/comm`)).trim(), pid });
  }
  return holders;
}

const tryBind = ({ host, port }: ListenAddress): Promise<string | null> =>
  new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(null)));
  });

/** Empty for a process that has exited, or that this user may not inspect. */
const readOrEmpty = (file: string): Promise<string> => readFile(file, 'latin1').catch(() => '');
