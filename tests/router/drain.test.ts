import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { test } from 'node:test';
import type { RouteContract } from '@idunn/config';
import { ask, startRawBackend, wire } from '@idunn/router/testing';
import { eventually } from './lib/rig.ts';
import { signal } from './lib/signal.ts';
import { metricsOf, ownContract, router } from './lib/switching.ts';

async function openNow(contract: RouteContract, count: number): Promise<void> {
  await eventually(`${count} are open`, async () => (await metricsOf(contract))?.members[0]?.open === count);
}

test('F10, F25: a stream stays on the old member through a switch; waits end with it', async (t) => {
  const { driver, backend, serve, event } = router;
  const contract = await ownContract();
  const streaming = signal<ServerResponse>();
  const one = await startRawBackend('one', (_request, response) => {
    response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    response.write('data: first\n\n');
    streaming.tell(response);
  });
  t.after(() => one.close());
  const two = await backend('two');
  await serve(contract, [one.member]);
  const client = await wire(contract.listen.port);
  client.write('GET /stream HTTP/1.1\r\nHost: x\r\n\r\n');
  await client.until('data: first');
  await serve(contract, [two.member]);
  assert.equal((await ask(contract.listen.port)).body, 'two');
  assert.deepEqual(await driver.open(contract.name, one.member.incarnation), { kind: 'seen', value: 1 });
  const response = await streaming.happened;
  response.write('data: second\n\n');
  await client.until('data: second');
  assert.deepEqual(await driver.drain(contract.name, one.member.incarnation, 60_000), { kind: 'seen', value: 1 });
  response.end();
  await event((told) => told.kind === 'drained' && told.route === contract.name);
  assert.deepEqual(await driver.open(contract.name, one.member.incarnation), { kind: 'seen', value: 0 });
  // The client's connection is tied to no member: the next request on it meets the new one.
  client.write('GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
  assert.match(await client.ended(), /two$/);
});

test('F10: what is still open at the end of the drain is closed, an event stream whole', async (t) => {
  const { driver, backend, serve, event } = router;
  const contract = await ownContract();
  const one = await startRawBackend('one', (request, response) => {
    if (request.url === '/stream') response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    if (request.url === '/part') response.writeHead(200, { 'Content-Length': '100' });
    if (request.url !== '/silent') response.write('begun');
  });
  t.after(() => one.close());
  await serve(contract, [one.member]);
  const clients = await Promise.all([
    wire(contract.listen.port),
    wire(contract.listen.port),
    wire(contract.listen.port),
  ]);
  const [stream, part, silent] = clients;
  stream?.write('GET /stream HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
  part?.write('GET /part HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
  silent?.write('GET /silent HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
  await Promise.all([stream?.until('begun'), part?.until('begun'), openNow(contract, 3)]);
  await serve(contract, [(await backend('two')).member]);
  assert.deepEqual(await driver.drain(contract.name, one.member.incarnation, 30), { kind: 'seen', value: 3 });
  await event((told) => told.kind === 'drained' && told.route === contract.name);
  assert.match((await stream?.ended()) ?? '', /0\r\n\r\n$/);
  assert.match((await part?.ended()) ?? '', /begun$/);
  assert.match((await silent?.ended()) ?? '', /503 Service Unavailable[^]*request-cut-at-drain/);
});
