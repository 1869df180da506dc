import type { Socket } from 'node:net';
import { listenPrivately, ownUser, type PrivateServer } from '@idunn/kernel';
import type { AgentHome } from './home.ts';
import { listenOnceFree } from './once-free.ts';

/**
 * The sockets to which programs send their presence. On Linux all programs share one. On Windows each activation has
 * its own pipe, because a program that hangs keeps the name of its pipe from the next agent.
 */
export function presenceListeners(
  { system, directories, timers }: AgentHome,
  accept: (socket: Socket) => void,
  log: (text: string) => void,
) {
  const servers = new Map<string, Promise<PrivateServer>>();
  // Under root, programs run as other users, so everybody may connect. Each presence is signed, as on the observer's
  // own socket.
  const audience = ownUser().uid === 0 ? 'everybody' : 'this-user';
  const pathOf = (activation?: string): string => system.presencePath(directories.runtime, activation);
  const close = (path: string): void => {
    // The close is not awaited: it waits for the open connections, and a hung program never ends its connection.
    void servers.get(path)?.then((server) => server.close(), Boolean);
    servers.delete(path);
  };
  return {
    pathOf,
    /**
     * Listens on the activation's socket. Without an activation, listens on the shared socket, which the programs of an
     * older agent use on Windows too.
     */
    async open(activation?: string): Promise<void> {
      const path = pathOf(activation);
      const waits = (): void => log(`another process holds ${path}; no presence is relayed from it until that ends`);
      const listen = () => listenPrivately(path, timers, accept, audience);
      if (!servers.has(path)) servers.set(path, listenOnceFree(listen, timers, waits));
      await servers.get(path);
    },
    close(activation: string): void {
      if (pathOf(activation) !== pathOf()) close(pathOf(activation));
    },
    closeAll(): void {
      for (const path of servers.keys()) close(path);
    },
  };
}
