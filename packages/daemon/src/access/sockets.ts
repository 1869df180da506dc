import { chmod, chown, lstat, mkdir, unlink } from 'node:fs/promises';
import { connect, type Server } from 'node:net';
import { dirname } from 'node:path';
import { SOCKET_PATH_LIMIT_BYTES } from '@idunn/client';
import { keepSocket, type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';

/** Checks that a socket path is within the system's length limit. Runs before anything is created. */
export function checkSocketPath(path: string): Outcome<string> {
  const bytes = Buffer.byteLength(path);
  if (bytes <= SOCKET_PATH_LIMIT_BYTES) return ok(path);
  return refused(
    refusal(
      'socket-path-too-long',
      `The socket path ${path} has ${bytes} bytes, ${SOCKET_PATH_LIMIT_BYTES} are allowed.`,
    ),
  );
}

/**
 * Listens on one role's socket. Only its owner and members of the group `gid` may connect. Removes a stale socket
 * first, and recreates the socket file if it is deleted, until the server closes.
 */
export async function listenForRole(
  server: FastifyInstance,
  path: string,
  timers: Timers,
  gid?: number,
): Promise<Outcome<'listening'>> {
  if (await answers(path)) {
    return refused(refusal('daemon-already-running', `Another daemon already answers on ${path}.`));
  }
  let leave = (): void => undefined;
  server.addHook('preClose', async () => leave());
  await listenAt(path, gid, () => server.listen({ path }));
  leave = keepSocket(path, timers, async () => {
    server.server.close();
    await listenAt(path, gid, () => listenAgain(server.server, path));
  });
  return ok('listening');
}

const listenAgain = (server: Server, path: string): Promise<void> =>
  new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ path }, () => {
      server.off('error', reject);
      resolve();
    });
  });

async function listenAt(path: string, gid: number | undefined, listen: () => Promise<unknown>): Promise<void> {
  const made = await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  if (gid !== undefined && made !== undefined) {
    // The group's members must traverse the directories created for their socket.
    for (let above = dirname(path); above.startsWith(made); above = dirname(above)) await chmod(above, 0o711);
  }
  await removeSocket(path);
  // Others cannot connect before the `chmod`, because the daemon's umask denies them the write bit that connecting
  // needs. The umask is not tightened here, because that would affect files created concurrently.
  await listen();
  if (gid !== undefined) await chown(path, -1, gid);
  await chmod(path, gid === undefined ? 0o600 : 0o660);
}

const answers = (path: string): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(path);
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });

async function removeSocket(path: string): Promise<void> {
  const found = await lstat(path).catch(() => null);
  if (found?.isSocket() === true) await unlink(path);
}
