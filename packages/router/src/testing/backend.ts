import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { type AddressInfo, createServer as createWireServer, type Socket } from 'node:net';
import type { RouteMember } from '@idunn/authority';

export type BackendHandler = (request: IncomingMessage, response: ServerResponse, body: Buffer) => void;

export interface TestBackend {
  readonly server: Server;
  readonly member: RouteMember;
  readonly name: string;
  /** Requests that arrived, their header at least. */
  readonly seen: { method: string; url: string; headers: IncomingMessage['headers']; rawHeaders: string[] }[];
  close(): Promise<void>;
}

/** A member by name, at a port. */
export function memberAt(name: string, port: number): RouteMember {
  const digest = Buffer.from(name).toString('hex').padEnd(64, '0').slice(0, 64);
  return {
    incarnation: `web@sha256:${digest}`,
    activation: `activation-${name}`,
    backend: { host: '127.0.0.1', port },
  };
}

/** A backend in this process. The handler gets the whole body; without one it answers its name. */
export async function startBackend(name: string, handler?: BackendHandler): Promise<TestBackend> {
  const seen: TestBackend['seen'] = [];
  const server = createServer((request, response) => {
    seen.push({
      method: request.method ?? '',
      url: request.url ?? '',
      headers: request.headers,
      rawHeaders: request.rawHeaders,
    });
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('error', () => undefined);
    request.on('end', () => {
      if (handler === undefined) response.end(name);
      else handler(request, response, Buffer.concat(chunks));
    });
  });
  return listening(name, server, seen);
}

/** A backend whose handler reads the request itself. */
export function startRawBackend(
  name: string,
  handler: (request: IncomingMessage, response: ServerResponse) => void,
): Promise<TestBackend> {
  return listening(name, createServer(handler), []);
}

async function listening(name: string, server: Server, seen: TestBackend['seen']): Promise<TestBackend> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  // Upgraded ones too, which the server knows nothing of.
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      for (const socket of sockets) socket.destroy();
    });
  return { server, member: memberAt(name, port), name, seen, close };
}

/** A service that reads its next connection once the one before it has ended, as simple servers do. */
export async function startOneAtATime(): Promise<Pick<TestBackend, 'member' | 'close'>> {
  const waiting: Socket[] = [];
  let serving: Socket | null = null;
  const next = (): void => {
    serving = waiting.shift() ?? null;
    serving?.once('close', next).on('data', function (this: Socket) {
      this.write('HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\none');
    });
  };
  const server = createWireServer((socket) => {
    waiting.push(socket.on('error', () => undefined));
    if (serving === null) next();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      for (const socket of [serving, ...waiting]) socket?.destroy();
    });
  return { member: memberAt('one-at-a-time', (server.address() as AddressInfo).port), close };
}

/** Answers 503 before effect, as a workload does that may not write. */
export function rejectBeforeEffect(response: ServerResponse): void {
  response.writeHead(503, { 'Retry-After': '1', 'Idunn-Rejected': 'before-effect' });
  response.end('not the writer');
}
