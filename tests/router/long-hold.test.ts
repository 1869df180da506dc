import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { LONGEST_HOLD_MS, type RouteContract } from '@idunn/config';
import { seen } from '@idunn/kernel';
import { ask, type BackendHandler, contractOf, rejectBeforeEffect, wire } from '@idunn/router/testing';
import { eventually, rig, value } from './lib/rig.ts';

const { driver, backend, serve, counted } = await rig({ after });
const LONG = { waitMs: LONGEST_HOLD_MS };
/** The router knows no process of these members, so it cannot tell that one has died. */
const UNREACHABLE = 502;
let routes = 0;

/** A route whose own hold is over at once, so only a long hold can keep a request. */
async function served(handler?: BackendHandler, more: Partial<RouteContract> = {}) {
  const contract = await contractOf({ name: `route-${++routes}`, holdMs: 1, ...more });
  const old = await backend('old', handler);
  await serve(contract, [old.member]);
  const held = (count: number) =>
    eventually(`${count} are held`, async () => (await counted(contract.name)).heldNow === count);
  return { contract, name: contract.name, port: contract.listen.port, old, held };
}

test('requests wait for the next member after the term, as when the daemon has died', async () => {
  const { contract, name, port, old, held } = await served(undefined, { limits: { connections: 1 } });
  value(await driver.hold(name, 1, LONG));
  await old.close();
  const replies = [ask(port), ask(port), ask(port)];
  await held(3);
  await serve(contract, [(await backend('new')).member]);
  assert.deepEqual(
    (await Promise.all(replies)).map(({ body }) => body),
    ['new', 'new', 'new'],
  );
});

test('after the term the old member answers reads, and the writes that it rejects wait', async () => {
  const { contract, name, port, held } = await served((request, response) =>
    request.method === 'POST' ? rejectBeforeEffect(response) : response.end('old'),
  );
  value(await driver.hold(name, 1, LONG));
  const write = ask(port, { method: 'POST', body: Buffer.from('a write') });
  assert.equal((await ask(port)).body, 'old');
  await held(1);
  await serve(contract, [(await backend('new')).member]);
  assert.equal((await write).body, 'new');
});

for (const [how, giveUp] of [
  ['a plain hold', (name: string) => driver.hold(name, 1)],
  ['its bound', (name: string) => driver.hold(name, 1, { waitMs: 1 })],
] as const) {
  test(`${how} ends a long hold: those who wait and those who come are refused`, async () => {
    const { name, port, old, held } = await served();
    value(await driver.hold(name, 1, LONG));
    await old.close();
    const reply = ask(port);
    await held(1);
    value(await giveUp(name));
    assert.deepEqual([(await reply).status, (await ask(port)).status], [UNREACHABLE, UNREACHABLE]);
  });
}

test('after the switch, clients of a member that dies do not wait long', async () => {
  const { contract, name, port } = await served();
  value(await driver.hold(name, 1, LONG));
  const next = await backend('new');
  await serve(contract, [next.member]);
  await next.close();
  assert.equal((await ask(port)).status, UNREACHABLE);
});

test('a download counts as open and is cut by its age; an event stream is neither', async () => {
  const { name, port } = await served((request, response) => {
    response.writeHead(200, { 'Content-Type': request.url === '/events' ? 'text/event-stream' : 'text/plain' });
    response.write('begun');
  });
  const [download, events] = [await wire(port), await wire(port)];
  download.write('GET /download HTTP/1.1\r\nHost: x\r\n\r\n');
  events.write('GET /events HTTP/1.1\r\nHost: x\r\n\r\n');
  await eventually('both have begun', () => download.socket.bytesRead > 0 && events.socket.bytesRead > 0);
  assert.deepEqual(await driver.openOlderThan(name, 0), seen(1));
  assert.deepEqual(await driver.openOlderThan(name, 600_000), seen(0));
  assert.equal((await driver.switchReport(name, 600_000)).kind, 'absent', 'no hold has begun');
  value(await driver.hold(name, 1, { cutAfterMs: 0 }));
  await download.ended();
  assert.deepEqual(await driver.switchReport(name, 600_000), seen({ held: 0, failed: 1, cut: 1, longestHoldMs: 0 }));
  assert.equal((await counted(name)).members[0]?.open, 1);
  events.socket.destroy();
});

test('a hold has the room that it is given, and counts the request that finds none', async () => {
  const { contract, name, port, held } = await served(undefined, { holdRequests: 1, limits: { connections: 1 } });
  value(await driver.hold(name, 60_000, { ...LONG, requests: 3 }));
  const replies = [ask(port), ask(port), ask(port)];
  await held(3);
  assert.equal((await ask(port)).status, 503);
  await serve(contract, [(await backend('new')).member]);
  for (const reply of replies) assert.equal((await reply).body, 'new');
  assert.partialDeepStrictEqual(await driver.switchReport(name), seen({ held: 3, failed: 1, full: 1 }));
});

test('a client that gives up while it is held counts as a failed request', async () => {
  const { name, port, held } = await served();
  value(await driver.hold(name, 60_000, LONG));
  const [closing, resetting] = [await wire(port), await wire(port)];
  for (const client of [closing, resetting]) client.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
  await held(2);
  closing.socket.destroy();
  resetting.socket.resetAndDestroy();
  await held(0);
  assert.partialDeepStrictEqual(await driver.switchReport(name), seen({ held: 2, failed: 2, abandoned: 2 }));
});
