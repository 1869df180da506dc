import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import type { Scope } from './fleet.ts';

/** A TCP relay on loopback that a test can cut. */
export function makeRelay(t: Pick<Scope, 'after'>) {
  const sockets = new Set<Socket>();
  let isCut = false;
  function cut(): void {
    isCut = true;
    for (const socket of sockets) socket.destroy();
    sockets.clear();
  }
  return {
    cut,
    mend: () => void (isCut = false),
    /** Starts to relay to `url`, and returns the URL to use instead. */
    async via(this: void, url: string): Promise<string> {
      const { port } = new URL(url);
      const server = createServer((near) => {
        if (isCut) return void near.destroy();
        const far = connect(Number(port), '127.0.0.1');
        for (const socket of [near, far]) sockets.add(socket.setNoDelay());
        near.on('error', () => far.destroy()).pipe(far);
        far.on('error', () => near.destroy()).pipe(near);
      }).listen(0, '127.0.0.1');
      t.after(async () => {
        cut();
        server.close();
      });
      await once(server, 'listening');
      return url.replace(`:${port}`, `:${(server.address() as AddressInfo).port}`);
    },
  };
}
