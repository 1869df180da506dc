import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { ContainerEngine } from '../../runtime/containers/engine.ts';

/** A status, and a body. A body that is no buffer is sent as JSON. */
export type FakeAnswer = readonly [status: number, body: object];

/** Serves Docker's API on a Unix socket in a new directory. `answer` gets each path without its version and query. */
export async function fakeEngine(t: TestContext, answer: (path: string, request: IncomingMessage) => FakeAnswer) {
  const directory = await mkdtemp(join(tmpdir(), 'engine-'));
  const server = createServer((request, response) => {
    const path = (request.url ?? '').replaceAll(/^\/v[\d.]+|\?.*$/g, '');
    const [status, body] = path === '/_ping' ? [200, {}] : answer(path, request);
    const bytes = Buffer.isBuffer(body) ? body : JSON.stringify(body);
    request.resume().on('end', () => response.writeHead(status).end(bytes));
  });
  const socket = join(directory, 'socket');
  await once(server.listen(socket), 'listening');
  t.after(async () => {
    await server[Symbol.asyncDispose]();
    await rm(directory, { recursive: true });
  });
  return { engine: new ContainerEngine(socket), directory };
}
