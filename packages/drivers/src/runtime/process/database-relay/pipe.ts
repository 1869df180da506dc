import { once } from 'node:events';
import { connect, createServer, type NetConnectOpts, type Server } from 'node:net';

/** A server that forwards each connection. When one side ends or fails, the other side sees that. */
export const forwardingTo = (address: NetConnectOpts): Server =>
  createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    const server = connect({ ...address, allowHalfOpen: true, noDelay: true });
    client.on('error', () => server.destroy());
    server.on('error', () => client.destroy());
    client.pipe(server).pipe(client);
  });

/** Forwards a loopback port to a Unix socket. Prints a line once it listens, for which the launcher waits. */
export async function relayLoopback([host = '', port, path = '']: readonly string[]): Promise<void> {
  const listen = (address: string): Promise<unknown> =>
    once(forwardingTo({ path }).listen(Number(port), address), 'listening');
  await listen(host === 'localhost' ? '127.0.0.1' : host);
  // Some clients try only one address of localhost. A namespace may lack IPv6.
  if (host === 'localhost') await listen('::1').catch(() => {});
  console.log('listening');
}
