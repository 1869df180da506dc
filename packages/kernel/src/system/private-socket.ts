import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { dirname } from 'node:path';
import type { Timers } from '../clock.ts';
import { randomIds } from './ids.ts';
import { keepSocket } from './kept-socket.ts';
import { isPipeName, pipeNameOf } from './pipe-names.ts';
import { ON_WINDOWS } from './platform.ts';

/** The listen backlog. It is large because all workloads of a machine reconnect at once after a restart. */
const BACKLOG = 4_096;

/** Who may connect: only this user, or every user who can reach the socket's path. */
export type SocketAudience = 'this-user' | 'everybody';

/**
 * Listens on a Unix socket that only this user can reach, unless it is for everybody. The caller holds the lock for
 * this path, so a file there is a leftover and is replaced. A deleted socket file is created again. On Windows the
 * server is a pipe, to which only this user and administrators can write.
 */
export async function listenPrivately(
  path: string,
  timers: Timers,
  accept: (socket: Socket) => void,
  audience: SocketAudience = 'this-user',
): Promise<PrivateServer> {
  const server = createServer(accept);
  await listen(server, path, audience);
  const relisten = async (): Promise<void> => {
    server.close();
    await listen(server, path, audience);
  };
  const leave = ON_WINDOWS ? null : keepSocket(path, timers, relisten);
  return {
    close() {
      leave?.();
      return new Promise((resolve) => {
        server.close(() => resolve());
      });
    },
  };
}

/** Closing stops listening and removes the socket. The caller must close any open connections. */
export interface PrivateServer {
  close(): Promise<void>;
}

async function listen(server: Server, path: string, audience: SocketAudience): Promise<void> {
  if (ON_WINDOWS) return isPipeName(path) ? bind(server, path) : listenOnFreePipe(server, path);
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  rmSync(path, { force: true });
  await bind(server, path);
  if (audience === 'everybody') chmodSync(dirname(path), 0o711);
  chmodSync(path, audience === 'everybody' ? 0o666 : 0o600);
}

/** Takes a random name if another process holds the usual one. The file at `path` tells `connectPrivately` the name. */
async function listenOnFreePipe(server: Server, path: string): Promise<void> {
  let name = pipeNameOf(path);
  await bind(server, name).catch(() => {
    name = randomIds.fresh(name);
    return bind(server, name);
  });
  writeFileSync(path, name);
}

function bind(server: Server, path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ path, backlog: BACKLOG }, () => {
      server.off('error', reject);
      resolve();
    });
  });
}
