import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, type TestContext, test } from 'node:test';
import type { RouteContract } from '@idunn/config';
import { ask, contractOf, memberAt, wire } from '@idunn/router/testing';
import { pairIn } from './lib/certificates.ts';
import { sessionWith } from './lib/http2-client.ts';
import { eventually, rig, value } from './lib/rig.ts';

const router = await rig({ after });
const GET = 'GET / HTTP/1.1\r\nHost: x\r\n\r\n';

let routes = 0;
async function served(t: TestContext, handler: (stream: ServerHttp2Stream) => void, more: Partial<RouteContract> = {}) {
  const sockets: Socket[] = [];
  const server = createServer({ settings: { maxConcurrentStreams: 100 } }).listen(0, '127.0.0.1');
  server.on('connection', (socket: Socket) => sockets.push(socket));
  server.on('stream', (stream: ServerHttp2Stream) => handler(stream.on('error', () => undefined)));
  await once(server, 'listening');
  const disconnect = (): void => sockets.forEach((socket) => socket.destroy());
  t.after(() => {
    server.close();
    disconnect();
  });
  const contract = await contractOf({ name: `route-${++routes}`, serviceProtocol: 'h2c', holdMs: 30_000, ...more });
  await router.serve(contract, [memberAt('one', (server.address() as AddressInfo).port)]);
  const open = (count: number) =>
    eventually(`${count} are open`, async () => (await router.counted(contract.name)).members[0]?.open === count);
  return { contract, server, port: contract.listen.port, disconnect, open };
}

test('an answer that is reset without an error is not passed on as whole', async (t) => {
  const { port, server } = await served(t, () => undefined);
  const client = await wire(port);
  client.write(GET);
  const [stream] = await once(server, 'stream');
  stream.respond({}, { waitForTrailers: true });
  stream.write('half');
  await client.until('half');
  stream.destroy();
  assert.match(await client.ended(), /half\r\n$/);
});

test('an answer that has come whole reaches a slow client, though its service has gone', async (t) => {
  const tls = { certificates: [pairIn(router.directory)] };
  const { port, open, disconnect } = await served(t, (stream) => stream.end('a'.repeat(250_000)), { tls });
  const session = sessionWith(port);
  t.after(() => session.destroy());
  const stream = session.request();
  await once(stream, 'response');
  await open(0);
  disconnect();
  assert.equal((await text(stream)).length, 250_000);
});

test('more held calls than one connection carries all begin, and end when their clients leave', async (t) => {
  let begun = 0;
  const { port, contract, open } = await served(t, () => begun++);
  value(await router.driver.hold(contract.name, 30_000));
  const clients = await Promise.all(Array.from({ length: 120 }, () => wire(port)));
  for (const client of clients) client.write(GET);
  await eventually('all are held', async () => (await router.counted(contract.name)).heldNow === 120);
  value(await router.driver.release(contract.name));
  await eventually('all have begun', () => begun === 120);
  for (const client of clients) client.socket.end();
  await open(0);
});

test('when a used connection ends without a word, a GET goes once more and a POST does not', async (t) => {
  let requests = 0;
  const service = await served(t, (stream) => void (++requests % 2 === 0 ? service.disconnect() : stream.end('ok')));
  const statuses = [];
  for (const method of ['GET', 'GET', 'POST']) statuses.push((await ask(service.port, { method })).status);
  assert.deepEqual([statuses, requests], [[200, 200, 502], 4]);
});

test('a connection on which many clients gave up takes no new calls, and keeps those that it has', async (t) => {
  const streams: ServerHttp2Stream[] = [];
  const { port, server, open } = await served(t, (stream) => streams.push(stream));
  let connections = 0;
  server.on('connection', () => connections++);
  const patient = ask(port, { headers: { Connection: 'Upgrade', Upgrade: 'TLS/1.2' } });
  await once(server, 'stream');
  for (let left = 0; left < 110; left++) {
    const client = await wire(port);
    client.write(GET);
    await once(server, 'stream');
    client.socket.destroy();
    await open(1);
  }
  streams[0]?.end('whole');
  assert.deepEqual([(await patient).body, connections], ['whole', 2]);
});
