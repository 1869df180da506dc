import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { createSecureContext, TLSSocket } from 'node:tls';
import { placeholderCredentials } from '@idunn/router';

const SSL_REQUEST = Buffer.from('0000000804d2162f', 'hex');

/**
 * Forwards the Unix socket `path` to a server's, and can offer TLS with a self-signed certificate. Many programs
 * require TLS whatever their URL says, and PostgreSQL has none on a Unix socket.
 */
export async function openTlsProxy(path: string, serverPath: string, offersTls: boolean): Promise<AsyncDisposable> {
  const secureContext = createSecureContext(placeholderCredentials());
  const clients = new Set<Socket>();
  const proxy = createServer({ allowHalfOpen: true }, (client) => {
    clients.add(client);
    client.on('error', () => {}).once('close', () => clients.delete(client));
    client.on('readable', function begin() {
      const first: Buffer | null = client.read(SSL_REQUEST.length);
      if (first === null) return;
      client.off('readable', begin);
      if (offersTls && first.equals(SSL_REQUEST)) {
        client.write('S');
        forward(new TLSSocket(client, { isServer: true, secureContext }), serverPath);
      } else {
        client.unshift(first);
        forward(client, serverPath);
      }
    });
  });
  await once(proxy.listen({ path, writableAll: true }), 'listening');
  return {
    async [Symbol.asyncDispose]() {
      for (const client of clients) client.destroy();
      await proxy[Symbol.asyncDispose]();
    },
  };
}

function forward(client: Socket, path: string): void {
  const server = connect(path).on('error', () => client.destroy());
  for (const event of ['error', 'close']) client.on(event, () => server.destroy());
  client.pipe(server).pipe(client);
}
