import { chmodSync, mkdirSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { dirname } from 'node:path';
import type { Timers } from '../clock.ts';
import { keepSocket } from './kept-socket.ts';
import { ON_WINDOWS } from './platform.ts';

/** The listen backlog. It is large because all workloads of a machine reconnect at once after a restart. */
const BACKLOG = 4_096;

/** Who may connect: only this user, or every user who can reach the socket's path. */
export type SocketAudience = 'this-user' | 'everybody';

/**
 * Listens on a Unix socket that only this user can reach, unless `audience` is `everybody`. An existing file is stale,
 * because its creator held the same lock. If the socket's file is deleted, it is recreated. On Windows the path names a
 * pipe, which has no file and which only this user and administrators can write to.
 */
export async function listenPrivately(
  path: string,
  timers: Timers,
  accept: (socket: Socket) => void,
  audience: SocketAudience = 'this-user',
): Promise<PrivateServer> {
  const server = createServer(accept);
  await listen(server, path, audience);
  const mend = async (): Promise<void> => {
    server.close();
    await listen(server, path, audience);
  };
  const leave = ON_WINDOWS ? null : keepSocket(path, timers, mend);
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
  if (!ON_WINDOWS) {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    rmSync(path, { force: true });
  }
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ path, backlog: BACKLOG }, () => {
      server.off('error', reject);
      resolve();
    });
  });
  if (ON_WINDOWS) return;
  if (audience === 'everybody') chmodSync(dirname(path), 0o711);
  chmodSync(path, audience === 'everybody' ? 0o666 : 0o600);
}
