import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer, type NetConnectOpts, type Server, type Socket } from 'node:net';
import type { GateOrders } from '../gate/orders.ts';

/** A server that forwards each connection. When one side ends or fails, the other side sees that. */
export const forwardingTo = (address: NetConnectOpts, password?: string): Server =>
  createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    const server = connect({ ...address, allowHalfOpen: true, noDelay: true });
    client.on('error', () => server.destroy());
    server.on('error', () => client.destroy());
    if (password === undefined) server.pipe(client);
    else logIn(server, password, () => server.pipe(client));
    client.pipe(server);
  });

/**
 * Logs in to Redis and drops the answer to `AUTH`, which is the first line because Redis answers in order. If the login
 * is refused, the client's own commands get `NOAUTH`.
 */
function logIn(server: Socket, password: string, then: () => void): void {
  server.write(`*2\r\n$4\r\nAUTH\r\n$${Buffer.byteLength(password)}\r\n${password}\r\n`);
  const skip = (chunk: Buffer): void => {
    const end = chunk.indexOf('\n');
    if (end === -1) return;
    server.off('data', skip).off('end', then).pause();
    server.unshift(chunk.subarray(end + 1));
    then();
  };
  server.on('data', skip).once('end', then);
}

/** Opens the forwarded ports in a launcher's orders, and then prints the line that the launcher waits for. */
export async function relayLoopback(ordersFile: string): Promise<NonNullable<GateOrders['forwards']>> {
  const { forwards = [] } = JSON.parse(readFileSync(ordersFile, 'utf8')) as GateOrders;
  for (const { host, port, path, password } of forwards) {
    const listen = (address: string): Promise<unknown> =>
      once(forwardingTo({ path }, password).listen(port, address), 'listening');
    await listen(host === 'localhost' ? '127.0.0.1' : host);
    // Listen on ::1 too, because some clients try only one address of localhost. That may fail, since a namespace may
    // lack IPv6.
    if (host === 'localhost') await listen('::1').catch(() => {});
  }
  console.log('listening');
  return forwards;
}
