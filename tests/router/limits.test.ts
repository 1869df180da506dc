import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { after, test } from 'node:test';
import type { RouteContract } from '@idunn/config';
import { ask, type BackendHandler, contractOf, wire } from '@idunn/router/testing';
import { eventually, rig, value } from './lib/rig.ts';

const router = await rig({ after });

let routes = 0;
async function served(more: Partial<RouteContract>, handler?: BackendHandler) {
  const contract = await contractOf({ name: `route-${++routes}`, ...more });
  const backend = await router.backend('one', handler);
  await router.serve(contract, [backend.member]);
  const waiting = (count: number) =>
    eventually(`${count} wait`, async () => (await router.counted(contract.name)).heldNow === count);
  return { contract, backend, port: contract.listen.port, waiting };
}

test('a body beyond the limit is answered 413, with a length or in chunks, and no service has it whole', async () => {
  const sizes: number[] = [];
  const { port, contract } = await served({ limits: { bodyBytes: 1_000 } }, (_request, response, body) => {
    sizes.push(body.length);
    response.end();
  });
  for (const headers of [{}, { 'Transfer-Encoding': 'chunked' }]) {
    assert.equal((await ask(port, { method: 'POST', headers, body: 'a'.repeat(1_000) })).status, 200);
    for (const size of [1_001, 3_000_000]) {
      const { status, body } = await ask(port, { method: 'POST', headers, body: 'a'.repeat(size) });
      assert.equal(status, 413);
      assert.match(body, /route\.limits\.body_bytes/);
    }
  }
  assert.deepEqual(sizes, [1_000, 1_000]);
  const { failed, keptBytes } = await router.counted(contract.name);
  assert.deepEqual([failed, keptBytes], [0, 0]);
});

test('the time to the first byte is the service’s: neither a slow upload nor a slow body counts', async () => {
  const open: ServerResponse[] = [];
  const { port } = await served({ limits: { firstByteMs: 1_500 } }, ({ url }, response) => {
    if (url === '/never') return;
    response.write('first');
    open.push(response);
  });
  const [upload, download] = [await wire(port), await wire(port)];
  upload.write('POST / HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 2\r\n\r\na');
  download.write('GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
  await download.until('first');
  assert.equal((await ask(port, { path: '/never' })).status, 504);
  upload.write('b');
  await upload.until('first');
  for (const response of open) response.end('last');
  for (const client of [upload, download]) assert.match(await client.ended(), /^HTTP\/1\.1 200 [^]*last/);
});

test('beyond its connections requests wait in order, and an observation does not', async () => {
  const open: ServerResponse[] = [];
  const { port, backend, contract, waiting } = await served(
    { limits: { connections: 1 }, holdRequests: 2, holdMs: 30_000 },
    ({ url }, response) => void (url === '/0' ? open.push(response) : response.end()),
  );
  const answers = [ask(port, { path: '/0' })];
  await eventually('the first is open', () => open.length === 1);
  for (const place of [1, 2]) {
    answers.push(ask(port, { path: `/${place}` }));
    await waiting(place);
  }
  const full = await ask(port);
  assert.deepEqual([full.status, full.headers['retry-after']], [503, '1']);
  assert.match(full.body, /route-connections-exhausted/);
  assert.equal((await router.driver.observe(contract.name, '/health')).kind, 'seen');
  open[0]?.end();
  for (const { status } of await Promise.all(answers)) assert.equal(status, 200);
  assert.equal(backend.seen.map(({ url }) => url).join(' '), '/0 /health /1 /2');
});

test('a request that finds no free connection in time is answered 503', async () => {
  const { port, backend } = await served({ limits: { connections: 1 }, holdMs: 50 }, () => undefined);
  const first = await wire(port);
  first.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
  await once(backend.server, 'request');
  assert.match((await ask(port)).body, /route-connections-exhausted/);
  first.socket.destroy();
});

test('more held requests than connections all reach the new member', async () => {
  const { port, contract, waiting } = await served({ limits: { connections: 2 }, holdMs: 30_000 });
  const next = await router.backend('two');
  let connections = 0;
  next.server.on('connection', () => connections++);
  value(await router.driver.hold(contract.name, 30_000));
  const answers = Array.from({ length: 20 }, () => ask(port, { method: 'POST', body: 'a' }));
  await waiting(20);
  await router.serve(contract, [next.member]);
  for (const { body } of await Promise.all(answers)) assert.equal(body, 'two');
  assert.equal(connections, 2);
});

test('a stream beyond the connections waits for one to end, and an observation does not', async () => {
  const { port, contract, waiting } = await served({ protocol: 'tcp', limits: { connections: 1 }, holdMs: 30_000 });
  const first = await wire(port);
  const second = ask(port);
  await waiting(1);
  assert.equal((await router.driver.observe(contract.name, null)).kind, 'seen');
  await waiting(1);
  first.socket.end();
  assert.equal((await second).body, 'one');
});

test('a request whose client leaves while it waits is never sent, though its body came after its head', async () => {
  const { port, contract, backend, waiting } = await served({ holdMs: 30_000 });
  value(await router.driver.hold(contract.name, 30_000));
  const client = await wire(port);
  client.write('POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\n');
  await waiting(1);
  client.socket.end('body');
  await waiting(0);
  value(await router.driver.release(contract.name));
  await ask(port);
  assert.equal(backend.seen.length, 1);
});

test('a client that stops reading gives its connection up', async () => {
  const { port, backend } = await served(
    { limits: { connections: 1 }, idleMs: 100, holdMs: 30_000 },
    ({ url }, response) => response.end(url === '/large' ? Buffer.alloc(64_000_000) : 'small'),
  );
  const stalled = await wire(port);
  stalled.socket.pause().write('GET /large HTTP/1.1\r\nHost: x\r\n\r\n');
  await once(backend.server, 'request');
  assert.equal((await ask(port)).body, 'small');
  stalled.socket.destroy();
});
