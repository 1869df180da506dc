import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer as createHttp, type RequestListener } from 'node:http';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { type TestContext, test } from 'node:test';
import { createServer as createTls } from 'node:tls';
import { probePort } from './protocol.ts';

const PAGE = 'HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n';
const SITE = new URL('https://shop.localhost/');

async function answerOf(t: TestContext, server: Server, url: URL | null = null) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return probePort({ host: '127.0.0.1', port: (server.address() as AddressInfo).port }, url, t.signal);
}

/** Answers HTTP/1.1 with a page, and leaves each other connection to `other`, as a multiplexer does. */
const besideHttp = (other: Server): Server =>
  createServer((socket) => {
    socket.on('error', () => {});
    socket.once('readable', () => {
      const bytes: Buffer | null = socket.read();
      if (bytes === null || bytes.toString('latin1').startsWith('GET')) return void socket.end(PAGE);
      socket.unshift(bytes);
      other.emit('connection', socket);
    });
  });

test('a port is HTTP only if it speaks nothing that the router would break', async (t) => {
  assert.equal(
    await answerOf(
      t,
      createHttp((_, response) => response.writeHead(404).end()),
    ),
    'http',
  );
  assert.equal(
    await answerOf(
      t,
      createHttp((_, response) => response.writeHead(400).end()),
    ),
    'other',
  );
  assert.equal(
    await answerOf(
      t,
      createServer((socket) => socket.resume().end('SSH-2.0-test\r\n')),
    ),
    'other',
  );

  const settings = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);
  assert.equal(await answerOf(t, besideHttp(createServer((socket) => socket.resume().end(settings)))), 'other');
  const certify = ['req', '-x509', '-newkey', 'ed25519', '-nodes', '-subj', '/CN=test', '-keyout', '-'];
  const pem = execFileSync('openssl', certify, { stdio: ['ignore', 'pipe', 'ignore'] });
  assert.equal(await answerOf(t, besideHttp(createTls({ key: pem, cert: pem }, (socket) => socket.end()))), 'other');
});

test('a port on which nothing listens is closed', async (t) => {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  assert.equal(await probePort({ host: '127.0.0.1', port }, null, t.signal), 'closed');
});

test('only a redirect to the very same URL is a loop', async (t) => {
  const answering = (listener: RequestListener) => answerOf(t, createHttp(listener), SITE);
  const redirecting = (headers: Record<string, string>) =>
    answering((_, response) => response.writeHead(308, headers).end());
  assert.equal(await redirecting({ location: 'https://shop.localhost' }), 'loop');
  assert.equal(await redirecting({ location: '/login' }), 'http');
  assert.equal(await redirecting({ location: '/', 'set-cookie': 'seen=1' }), 'http');
  const trusting: RequestListener = ({ headers }, response) =>
    response.writeHead(headers['x-forwarded-proto'] === 'https' ? 200 : 308, { location: SITE.href }).end();
  assert.equal(await answering(trusting), 'http');
});
