import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { type AddressInfo, connect, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { redisProgram, startEmptyRedis } from '../../rehearsal/start/empty-redis.ts';
import { withStandIns } from '../../rehearsal/start/stand-ins.ts';
import type { StartRequest } from '../../supervisor/start-request.ts';
import type { ProcessFiles } from '../process-files.ts';
import { addressOf } from './addresses.ts';
import { forwardingTo } from './pipe.ts';
import { throughRoute } from './through-route.ts';

async function listen(t: TestContext, server: Server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
}

test('a URL without a port has that of its kind of server', () => {
  const ports = ['postgresql://db/a', 'postgres://db/a', 'mysql://db/a', 'mysql://db:1/a'].map(
    (url) => addressOf(url).port,
  );
  assert.deepEqual(ports, [5_432, 5_432, 3_306, 1]);
});

const program = redisProgram();
test('the relay logs in to Redis, and a client may still do that itself', {
  skip: !program && 'it needs Redis',
}, async (t) => {
  await using directory = await mkdtempDisposable(`${tmpdir()}/relay-`);
  await using stack = new AsyncDisposableStack();
  const [path, password] = [`${directory.path}/0.sock`, 'pä\\s#s'];
  assert.equal(await startEmptyRedis(program ?? '', { path, password }, { id: 'test', runs: null, stack }), null);
  const ask = async (given: string | undefined, command: string) => {
    const client = connect(await listen(t, forwardingTo({ path }, given)));
    client.write(`${command}\r\nQUIT\r\n`);
    return (await text(client)).split('\r\n')[0] ?? '';
  };
  assert.equal(await ask(password, 'PING'), '+PONG');
  assert.equal(await ask(password, `AUTH '${password}'`), '+OK');
  assert.equal(await ask(password, 'HELLO 3'), '%7');
  assert.equal(await ask(password, `HELLO 3 AUTH default '${password}'`), '%7');
  assert.match(await ask(password, 'REPLICAOF NO ONE'), /unknown command/);
  for (const wrong of [undefined, 'old']) assert.match(await ask(wrong, 'PING'), /^-NOAUTH/);
});

test('a request and an upgrade reach a route under its domain and prefix', async (t) => {
  const route = createServer((request, response) => {
    response.writeHead(201, { 'set-cookie': ['a=1', 'b=2'] });
    void text(request).then((body) => response.end(`${request.headers.host}${request.url} ${body}`));
  }).on('upgrade', ({ headers, url }, socket) => socket.end(`${headers.host}${url} ${headers.upgrade}`));
  const at = await listen(t, throughRoute(await listen(t, route), { domain: 'shop.test', prefix: '/api', tls: false }));
  const answer = await fetch(`http://127.0.0.1:${at.port}/jobs?a`, { method: 'POST', body: 'one' });
  assert.deepEqual(
    [answer.status, answer.headers.getSetCookie(), await answer.text()],
    [201, ['a=1', 'b=2'], 'shop.test/api/jobs?a one'],
  );
  const client = connect(at);
  client.write('GET /live HTTP/1.1\r\nHost: web\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n');
  assert.equal(await text(client), 'shop.test/api/live websocket');
});

test('an upgraded connection loses no byte in either direction if the route closes first', async (t) => {
  const message = Buffer.alloc(8_000_000);
  /** A slow reader leaves the last bytes waiting in the relay. */
  async function readSlowly(socket: Duplex): Promise<number> {
    let bytes = 0;
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
      bytes += chunk.length;
      await pause(1);
    }
    return bytes;
  }
  const route = createServer();
  const at = await listen(t, throughRoute(await listen(t, route), { domain: 'shop.test', prefix: '', tls: false }));
  const client = connect({ ...at, allowHalfOpen: true });
  t.after(() => void client.destroy());
  client.write('GET /live HTTP/1.1\r\nHost: web\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n');
  const [, app] = (await once(route, 'upgrade')) as [unknown, Duplex];
  t.after(() => void app.destroy());
  app.end(message);
  assert.equal(await readSlowly(client), message.length);
  client.end(message);
  assert.equal(await readSlowly(app), message.length);
});

test('a Redis that cannot protect its directory gets no CONFIG', async () => {
  await using directory = await mkdtempDisposable(`${tmpdir()}/redis-`);
  await using stack = new AsyncDisposableStack();
  const old = `${directory.path}/redis-server`;
  const script = '#!/bin/sh\ncat > settings\ngrep -q protected-configs settings || echo Ready to accept connections\n';
  await writeFile(old, script, { mode: 0o755 });
  assert.equal(await startEmptyRedis(old, { path: `${directory.path}/0.sock` }, { id: 'a', runs: null, stack }), null);
  assert.match(await readFile(`${directory.path}/settings`, 'utf8'), /command MODULE ""[^]*command CONFIG ""/);
});

test('P5: on the machine’s loopback a stand-in replaces the live port, and no other digits', async () => {
  const links = [{ name: 'queue', port: 6_379, address: { host: '127.0.0.1', port: 70 }, server: 'redis' }];
  const environment = { PORT: '70', URL: 'redis://localhost:70/1', KEY: '70abc' };
  const reach = { isOffline: false, hasSiblings: true, replacesHosted: false };
  const order = { role: 'service', files: { directory: '/nowhere' } as ProcessFiles, runs: null, ...reach } as const;
  const { request } = await withStandIns(
    { launch: { links }, command: { environment } } as unknown as StartRequest,
    order,
  );
  const port = String(request.forwards?.[0]?.port);
  assert.deepEqual(request.command.environment, { PORT: port, URL: `redis://localhost:${port}/1`, KEY: '70abc' });
});
