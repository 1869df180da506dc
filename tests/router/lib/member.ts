// Answers its name. Its parent says where it listens, and when it stops listening.

import { createServer } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import type { ListenOptions, Server } from 'node:net';
import type { Readable } from 'node:stream';

const [name = '', speaks] = process.argv.slice(2);
const answer = (request: Readable, response: { end(body: string): unknown }): void =>
  void request.resume().on('end', () => response.end(name));
const server: Server = speaks === 'h2c' ? createHttp2Server(answer) : createServer(answer);
const done = (): void => void process.send?.('done');
process.on('message', (what: ListenOptions | 'close') =>
  what === 'close' ? server.close(done) : server.listen(what, done),
);
