import { connect, createServer, type NetConnectOpts, type Server } from 'node:net';

/** A server that forwards each connection. When one side ends or fails, the other side sees that. */
export const forwardingTo = (address: NetConnectOpts): Server =>
  createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    const server = connect({ ...address, allowHalfOpen: true, noDelay: true });
    client.on('error', () => server.destroy());
    server.on('error', () => client.destroy());
    client.pipe(server).pipe(client);
  });
