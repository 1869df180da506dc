import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { Environment } from '../edge/environment.ts';

/** How long a browser may take to start. */
const START_LIMIT_MS = 60_000;

/** The program that opens a URL on the user's desktop. `null` if there is none. */
export function browserOf(environment: Pick<Environment, 'variable' | 'root' | 'isLinux'>): string | null {
  const given = (name: string): string | null => environment.variable(name) || null;
  // Only on Linux can Idunn tell which user's browser requested the link.
  if (!environment.isLinux) return null;
  // Under sudo this would open root's browser.
  if (environment.root && given('SUDO_USER') !== null) return null;
  const hasDesktop = (given('DISPLAY') ?? given('WAYLAND_DISPLAY')) !== null && given('SSH_CONNECTION') === null;
  return given('BROWSER') ?? (hasDesktop ? 'xdg-open' : null);
}

/** The user at the other end of a connection on 127.0.0.1, from the text of /proc/net/tcp. */
function peerUidIn(table: string, { localPort, remotePort }: Pick<Socket, 'localPort' | 'remotePort'>) {
  const at = (port = 0): string => `0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  const rows = table.split('\n').map((row) => row.trim().split(/\s+/));
  // 01 means established. The kernel shows uid 0 for a socket that is already closed.
  const peer = rows.find(([, from, to, state]) => from === at(remotePort) && to === at(localPort) && state === '01');
  return peer === undefined ? null : Number(peer[7]);
}

/**
 * Opens the link in a browser, and returns whether a browser requested it. Every local user can read a program's
 * arguments, so the browser gets a URL without the secret. That URL redirects only the current user.
 */
export async function sendBrowser(
  environment: Pick<Environment, 'after' | 'user'>,
  program: string,
  link: string,
  signal: AbortSignal,
): Promise<boolean> {
  const visited = Promise.withResolvers<boolean>();
  const redirect = async (socket: Socket, answer: ServerResponse): Promise<void> => {
    const table = await readFile('/proc/net/tcp', 'utf8').catch(() => '');
    if (peerUidIn(table, socket) === environment.user.uid) {
      answer.writeHead(303, { location: link, 'cache-control': 'no-store' }).end(() => visited.resolve(true));
    } else answer.writeHead(403).end('Open the link that idunn open has printed.\n');
  };
  const server = createServer(({ socket }, answer) => void redirect(socket, answer));
  await once(server.listen({ host: '127.0.0.1', port: 0 }), 'listening');

  const giveUp = (): void => visited.resolve(false);
  const cancelTimer = environment.after(START_LIMIT_MS, giveUp);
  if (signal.aborted) giveUp();
  signal.addEventListener('abort', giveUp, { once: true });
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  // Use a separate session, so that Ctrl-C here does not kill the browser.
  const child = spawn(program, [address], { stdio: 'ignore', detached: true });
  child.on('error', giveUp).on('exit', (code) => code === 0 || giveUp());
  child.unref();

  const result = await visited.promise;
  cancelTimer();
  server.close().closeAllConnections();
  return result;
}
