import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer, type RequestListener, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname, join } from 'node:path';

const SITE = join(import.meta.dirname, '../../../packages/web/site');
const TYPES: Readonly<Record<string, string>> = {
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
};
const SESSION = { actor: 'preview', tenant: 'default', roles: ['operate'], expiresAt: '2100-01-01T00:00:00.000Z' };

/** Serves this checkout's built page on loopback, without a login. `api` answers `/v1`. For scratch fleets only. */
export async function preview(api: RequestListener): Promise<{ readonly origin: string; close(): void }> {
  const server = createServer((asked, answer) => {
    const { pathname } = new URL(asked.url ?? '/', 'http://preview');
    if (pathname === '/v1/session') return void answer.end(JSON.stringify({ schema: 'idunn.session/v1', ...SESSION }));
    if (pathname.startsWith('/v1/')) return api(asked, answer);
    const file = pathname.startsWith('/assets/') ? pathname : 'index.html';
    const headers = {
      'content-type': TYPES[extname(file)] ?? 'text/html',
      'content-security-policy': "default-src 'self'; img-src 'self' data:",
    };
    readFile(join(SITE, file)).then(
      (bytes) => answer.writeHead(200, headers).end(bytes),
      () => answer.writeHead(404).end(),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () => server.close().closeAllConnections(),
  };
}

/** Passes requests on to a daemon's socket. */
export const relayTo =
  (socketPath: string): RequestListener =>
  (asked, answer) => {
    const onward = request({ socketPath, method: asked.method, path: asked.url, headers: asked.headers }, (reply) => {
      answer.writeHead(reply.statusCode ?? 502, reply.headers).flushHeaders();
      reply.on('error', () => answer.destroy()).pipe(answer);
    });
    answer.on('close', () => onward.destroy());
    asked.pipe(onward.on('error', () => answer.destroy()));
  };
