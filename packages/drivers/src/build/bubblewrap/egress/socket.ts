import { chmod, open, rm } from 'node:fs/promises';
import type { Server } from 'node:http';
import { join } from 'node:path';

const NAME = 'egress.sock';

/**
 * Listens on a socket in the directory. Binds through the directory's descriptor, to avoid the length limit of socket
 * paths.
 */
export async function listenIn(directory: string, server: Server): Promise<string> {
  await forgetSocket(directory);
  const handle = await open(directory);
  try {
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(`/proc/self/fd/${handle.fd}/${NAME}`, resolve);
    });
  } finally {
    await handle.close();
  }
  const socket = join(directory, NAME);
  // The directory controls access. Only Idunn and the one step that has the socket mounted can reach it.
  await chmod(socket, 0o666);
  return socket;
}

/** Removes the socket, also one that a dead daemon left. */
export const forgetSocket = (directory: string): Promise<void> => rm(join(directory, NAME), { force: true });
