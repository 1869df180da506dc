// The listener of a relay. It gives each connection either to the page, or to the copy of a look.
import type { Server as HttpServer } from 'node:http';
import { createServer, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import type { Client } from '@idunn/client';
import { serviceOfLookHost } from '@idunn/kernel/text';

const CONNECTIONS_LIMIT = 128;

/** A browser keeps a connection to one host name, and sends that name in its first bytes. */
export function frontOf(client: Pick<Client, 'connectToLook'>, page: HttpServer): { server: Server; close(): void } {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket)).on('error', () => {});
    socket.once('data', (first: Buffer) => {
      socket.pause().unshift(first);
      const service = serviceOfLookHost(/^host: *(\S+)/im.exec(first.toString('latin1'))?.[1] ?? '');
      if (service !== null) return void carryToCopy(client, service, socket);
      page.emit('connection', socket);
      socket.resume();
    });
  });
  server.maxConnections = CONNECTIONS_LIMIT;
  return {
    server,
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

async function carryToCopy(client: Pick<Client, 'connectToLook'>, service: string, browser: Socket): Promise<void> {
  const gone = new AbortController();
  browser.on('close', () => gone.abort());
  const opened = await client.connectToLook(service, browser, gone.signal);
  if (opened.ok && opened.value.statusCode === 200) pipeline(opened.value, browser, () => {});
  else browser.destroy();
}
