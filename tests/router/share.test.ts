import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';
import { after, type TestContext, test } from 'node:test';
import type { RouteMember, ShareOrder } from '@idunn/authority';
import { mustSee, sharePortContract } from '@idunn/authority/testing';
import type { RouteContract } from '@idunn/config';
import { ask, type BackendHandler, contractOf, memberAt, rejectBeforeEffect, wire } from '@idunn/router/testing';
import { NO_RELEASE, releasedRouter } from '../e2e/lib/released.ts';
import { pairIn } from './lib/certificates.ts';
import { askOn, sessionWith } from './lib/http2-client.ts';
import { eventually, rig, value } from './lib/rig.ts';
import { orderFor } from './lib/share.ts';
import { startStreamBackend } from './lib/tcp-backend.ts';

const router = await rig({ after });
const { driver } = router;
const from = (client: number) => ({ headers: { 'x-forwarded-for': `192.0.2.${client}` } });
const many = <T>(count: number, one: (index: number) => Promise<T>) =>
  Promise.all(Array.from({ length: count }, (_, index) => one(index)));

let routes = 0;
async function routed(t: TestContext, old: readonly RouteMember[], next: RouteMember, more: Partial<RouteContract>) {
  const contract = await contractOf({ name: `route-${++routes}`, holdMs: 30_000, ...more });
  const { name } = contract;
  await router.serve(contract, old, name);
  t.after(async () => {
    await driver.remove(name);
    for (const { incarnation } of [...old, next]) await driver.drain(name, incarnation, 0);
  });
  const share = async (order: Partial<ShareOrder> = {}) => value(await driver.share(name, orderFor(next, order)));
  const tally = async () => mustSee(await driver.tally(name));
  const held = (count: number) => eventually('they wait', async () => (await router.counted(name)).heldNow === count);
  return { contract, name, port: contract.listen.port, share, tally, held };
}

/** An incumbent and a candidate. Both leave `/endless` to the test. */
async function pair(t: TestContext, handler?: BackendHandler, more: Partial<RouteContract> = {}) {
  const open: ServerResponse[] = [];
  const start = (name: string, own?: BackendHandler) =>
    router.backend(name, (request, response, body) => {
      if (request.url === '/endless') open.push(response);
      else if (own === undefined) response.end(name);
      else own(request, response, body);
    });
  const [old, next] = [await start('old'), await start('next', handler)];
  const route = await routed(t, [old.member], next.member, more);
  async function endless(client = 1) {
    const [count, socket] = [open.length, await wire(route.port)];
    t.after(() => socket.socket.destroy());
    socket.write(`GET /endless HTTP/1.1\r\nHost: x\r\nX-Forwarded-For: 192.0.2.${client}\r\n\r\n`);
    await eventually('it has arrived', () => open.length > count);
    return { ...socket, response: open[count] ?? assert.fail() };
  }
  return { ...route, old, next, endless };
}

sharePortContract('the built-in router', async (t) => {
  const { contract, port, old, next, endless } = await pair(t);
  return {
    route: driver,
    contracts: [contract, contract],
    members: [old.member, next.member],
    send: async (client) => `activation-${(await ask(port, from(client))).body}`,
    sendEndless: async (client) => void (await endless(client)),
    until: (holds) => eventually('the contract goes on', holds),
  };
});

test('each way in which a request ends has its count, and Idunn’s own probe has none', async (t) => {
  const { name, port, old, share, tally, endless } = await pair(t, ({ url, socket }, response) => {
    if (url === '/lost') socket.destroy();
    else response.writeHead(Number(url?.slice(1))).end();
  });
  await share();
  for (const status of [200, 302, 404, 500]) assert.equal((await ask(port, { path: `/${status}` })).status, status);
  assert.equal((await ask(port, { method: 'POST', path: '/lost' })).status, 502);
  (await endless()).socket.resetAndDestroy();
  const broken = await endless();
  broken.response.write('half');
  await broken.until('half');
  assert.equal((await tally()).candidate.good, 3);
  broken.response.destroy();
  await broken.ended();
  assert.equal(mustSee(await driver.observe(name, '/')).incarnation, old.member.incarnation);
  const { candidate, incumbent } = await tally();
  const ends = { good: 2, clientErrors: 1, serverErrors: 1, failed: 2, clientLeft: 1, open: 0 };
  assert.partialDeepStrictEqual(candidate, { begun: 7, ...ends, clients: 2, mostOfOneClient: 1 });
  assert.deepEqual([candidate.firstByte.reduce((sum, [, count]) => sum + count, 0), incumbent.begun], [6, 0]);
});

test('the tally says how many 4xx the client with the most of them had', async (t) => {
  const { port, share, tally } = await pair(t, (_, response) => void response.writeHead(404).end());
  await share();
  for (const client of [1, 2, 1, 3, 1]) await ask(port, from(client));
  assert.partialDeepStrictEqual((await tally()).candidate, { clientErrors: 5, clients: 3, mostOfOneClient: 3 });
});

test('by request, by cookie, and by an address that an untrusted peer cannot choose', async (t) => {
  const { port, share } = await pair(t, undefined, { trustedProxies: [] });
  const servers = async (request: (index: number) => object) =>
    new Set(await many(24, async (index) => (await ask(port, request(index))).body)).size;
  await share({ percent: 50 });
  assert.equal(await servers(from), 1);
  await share({ percent: 50, by: 'request' });
  assert.equal(await servers(() => ({})), 2);
  await share({ percent: 50, by: 'cookie:id' });
  assert.equal(await servers((index) => ({ headers: { cookie: `a=b; id=${index}` } })), 2);
  assert.equal(await servers((index) => ({ headers: { cookie: `a=${index}; id=7` } })), 1);
  assert.equal(await servers(() => ({})), 1);
});

test('one connection of HTTP/2 is shared by request, and a gRPC call counts by its status', async (t) => {
  const member = async (name: string) => {
    const server = createServer().listen(0, '127.0.0.1');
    server.on('connection', (socket: Socket) => t.after(() => socket.destroy()));
    server.on('stream', (stream: ServerHttp2Stream, { ':path': path = '' }) => {
      stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': path.slice(1) }));
      stream.resume().end(name);
    });
    t.after(() => void server.close());
    await once(server, 'listening');
    return memberAt(name, (server.address() as AddressInfo).port);
  };
  const more = { serviceProtocol: 'h2c', tls: { certificates: [pairIn(router.directory)] } } as const;
  const { port, share, tally } = await routed(t, [await member('old')], await member('next'), more);
  const session = sessionWith(port);
  t.after(() => session.destroy());
  const call = (status: number) => askOn(session, { ':path': `/${status}`, 'content-type': 'application/grpc' }, 'x');
  await share({ percent: 50, by: 'request' });
  assert.equal(new Set(await many(24, async () => (await call(0)).body)).size, 2);
  await share({ window: 'all' });
  for (const status of [0, 5, 13, 14]) await call(status);
  assert.partialDeepStrictEqual((await tally()).candidate, { good: 1, clientErrors: 1, serverErrors: 2 });
});

test('I1: a share of reads gives the candidate no write and no upgrade, and takes back what it refuses', async (t) => {
  const { port, old, next, share, tally } = await pair(t, ({ url }, response) =>
    url === '/writes' ? rejectBeforeEffect(response) : void response.end('next'),
  );
  await share({ readsOnly: true });
  const upgrade = { headers: { connection: 'upgrade', upgrade: 'websocket' } };
  const asked = [{}, { method: 'POST', body: 'x' }, { method: 'DELETE' }, upgrade, { path: '/writes' }];
  const bodies = await Promise.all(asked.map(async (request) => (await ask(port, request)).body));
  assert.deepEqual(bodies, ['next', 'old', 'old', 'old', 'old']);
  await ask(port, { method: 'HEAD' });
  assert.deepEqual(
    next.seen.map(({ method }) => method),
    ['GET', 'GET', 'HEAD'],
  );
  assert.partialDeepStrictEqual(await tally(), { candidate: { good: 2, handedBack: 1 }, incumbent: { begun: 0 } });
  await share({ readsOnly: true, percent: 0.01 });
  await old.close();
  assert.equal((await ask(port)).body, 'next');
  assert.equal((await ask(port, { method: 'POST', body: 'x' })).status, 502);
});

test('a WebSocket counts against a side that is the first to end it, and with an error', async (t) => {
  const { name, port, next, share, tally } = await pair(t);
  const closeFrame = (code: number): Buffer => Buffer.from([0x88, 2, code >> 8, code & 0xff]);
  const maskedClose = Buffer.from([0x88, 0x82, 0, 0, 0, 0, 0x03, 0xf3]);
  type Ending = (service: Socket, client: Socket) => unknown;
  const endings: readonly (readonly [string, Ending])[] = [
    ['serverErrors', (service) => service.end(closeFrame(1011))],
    ['serverErrors', (service) => service.end(closeFrame(4500))],
    ['clientErrors', (service) => service.end(closeFrame(1008))],
    ['clientErrors', (service) => service.end(closeFrame(4401))],
    ['failed', (service) => service.end()],
    ['failed', (service) => service.resetAndDestroy()],
    ['good', (service) => service.end(closeFrame(1000))],
    ['good', (service) => service.end(Buffer.from([0x88, 0]))],
    [
      'good',
      (service, client) => service.once('data', () => service.end(closeFrame(1011))) && client.write(maskedClose),
    ],
    ['good', (service, client) => service.once('end', () => service.end()) && client.end()],
    ['good', (service, client) => service.once('end', () => service.end()) && client.resetAndDestroy()],
  ];
  for (const [index, [counted, end]] of endings.entries()) {
    await share({ window: `window-${index}` });
    const [{ socket: client }, upgraded] = [await wire(port), once(next.server, 'upgrade')];
    client.write('GET / HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n');
    const service = (await upgraded)[1] as Socket;
    service.on('error', () => undefined).resume();
    service.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n');
    await once(client, 'data');
    // The first one outlives the window in which it opened.
    if (index === 0) await share({ window: 'later' });
    end(service, client);
    await eventually(
      'the router has seen that',
      async () => mustSee(await driver.open(name, next.member.incarnation)) === 0,
    );
    assert.partialDeepStrictEqual(await tally(), { candidate: { begun: 1, [counted]: 1 } }, `ending ${index}`);
  }
});

test('a rejection by a candidate that may write spares the client, and counts against it', async (t) => {
  const { port, share, tally } = await pair(t, (_, response) => rejectBeforeEffect(response));
  await share();
  assert.equal((await ask(port, { method: 'POST', body: 'x' })).body, 'old');
  assert.partialDeepStrictEqual(await tally(), { candidate: { serverErrors: 1 }, incumbent: { good: 1 } });
});

test('the side that takes no connection gets the failure, and the other side the request', async (t) => {
  for (const [dead, percent, living] of [
    ['next', 100, 'old'],
    ['old', 0.01, 'next'],
  ] as const) {
    const both = await pair(t);
    await both.share({ percent });
    await both[dead].close();
    assert.equal((await ask(both.port, { method: 'POST', body: 'x' })).body, living);
    const [failed, good] = [
      { begun: 1, failed: 1 },
      { begun: 1, good: 1 },
    ];
    const sides = dead === 'next' ? { candidate: failed, incumbent: good } : { candidate: good, incumbent: failed };
    assert.partialDeepStrictEqual(await both.tally(), sides);
    await both[living].close();
    assert.equal((await ask(both.port)).status, 502);
  }
});

test('replicas share the incumbent’s side, and stand in for each other before the candidate does', async (t) => {
  const [one, two, next] = [await router.backend('one'), await router.backend('two'), await router.backend('next')];
  const { port, share, tally } = await routed(t, [one.member, two.member], next.member, {});
  await share({ percent: 0.01 });
  const servers = async () => new Set([(await ask(port)).body, (await ask(port)).body]);
  assert.deepEqual(await servers(), new Set(['one', 'two']));
  await one.close();
  assert.deepEqual(await servers(), new Set(['two']));
  assert.partialDeepStrictEqual(await tally(), { candidate: { begun: 0 }, incumbent: { begun: 4, good: 4 } });
});

test('a hold keeps both sides; a release leaves the share, and the handover needs no new connection', async (t) => {
  const { contract, name, port, next, share, held, endless } = await pair(t);
  await share();
  const open = await endless();
  for (const end of [() => driver.release(name), () => router.serve(contract, [next.member], name)]) {
    value(await driver.hold(name, 30_000));
    const waiting = ask(port);
    await held(1);
    await end();
    assert.equal((await waiting).body, 'next');
  }
  assert.deepEqual((await router.counted(name)).leaving, []);
  open.response.end('whole');
  await open.until('whole');
});

test('the candidate has a limit of connections of its own; who waits goes back when the share ends', async (t) => {
  const { name, port, share, held, endless } = await pair(t, undefined, { limits: { connections: 1 } });
  await share({ readsOnly: true });
  const first = await endless();
  const second = ask(port);
  await held(1);
  assert.equal((await ask(port, { method: 'POST' })).body, 'old');
  first.response.end();
  assert.equal((await second).body, 'next');
  await endless();
  const third = ask(port);
  await held(1);
  value(await driver.share(name, null));
  assert.equal((await third).body, 'old');
});

test('an abort drains the candidate: what ends in time is answered, and the rest is cut', async (t) => {
  const { name, port, next, share, endless } = await pair(t);
  await share();
  const [answered, cut] = [await endless(), await endless()];
  assert.equal(mustSee(await driver.drain(name, next.member.incarnation, 60_000)), 2);
  assert.equal((await ask(port)).body, 'old');
  answered.response.end('in time');
  await answered.until('in time');
  await driver.drain(name, next.member.incarnation, 0);
  await cut.until('request-cut-at-drain');
  await router.event((event) => event.kind === 'drained' && event.route === name);
});

test('streams are shared by connection, stay where they are, and fall back', async (t) => {
  const start = (name: string) =>
    startStreamBackend(t, name, (socket) => socket.on('data', () => socket.write(`${name}.`)));
  const [old, next] = [await start('old'), await start('next')];
  const { name, port, share, tally } = await routed(t, [old.member], next.member, { protocol: 'tcp' });
  const reach = async () => {
    const client = await wire(port);
    t.after(() => client.socket.destroy());
    client.write('?');
    return { ...client, server: await client.until('.') };
  };
  await share({ percent: 50, by: 'request' });
  assert.equal(new Set((await many(24, reach)).map(({ server }) => server)).size, 2);
  await share({ window: 'all' });
  const standing = await reach();
  assert.equal(mustSee(await driver.observe(name, null)).incarnation, old.member.incarnation);
  next.server.close();
  assert.equal((await reach()).server, 'old.');
  const sides = { candidate: { good: 1, failed: 1 }, incumbent: { begun: 1 } };
  assert.partialDeepStrictEqual(await tally(), { streams: true, ...sides });
  value(await driver.share(name, null));
  standing.write('?');
  await standing.until('next.next.');
});

test('an order for no route, or a faulty one, changes nothing', async (t) => {
  const { name, port, next } = await pair(t);
  const code = async (route: string, more: Partial<ShareOrder>) => {
    const shared = await driver.share(route, orderFor(next.member, more));
    return !shared.ok && shared.refusal.code;
  };
  assert.equal(await code('none', {}), 'route-unknown');
  for (const more of [{ percent: 101 }, { by: 'cookie:' }])
    assert.equal(await code(name, more), 'router-request-invalid');
  assert.equal((await ask(port)).body, 'old');
});

test('a successor has no share until it is renewed, and counts under another run', async (t) => {
  const fleet = await rig(t);
  const [contract, old, next] = [await contractOf(), await fleet.backend('old'), await fleet.backend('next')];
  await fleet.serve(contract, [old.member]);
  value(await fleet.driver.share('web', orderFor(next.member)));
  const [{ run }, pid] = [mustSee(await fleet.driver.tally('web')), await fleet.pid()];
  fleet.driver.close();
  const successor = fleet.another('test-fleet', { build: 'sha256:next' });
  t.after(() => successor.close());
  assert.notEqual(value(await successor.ensure()).pid, pid);
  assert.equal((await successor.tally('web')).kind, 'absent');
  await eventually('the incumbent has all', async () => (await ask(contract.listen.port)).body === 'old');
  value(await successor.share('web', orderFor(next.member)));
  assert.notEqual(mustSee(await successor.tally('web')).run, run);
  successor.close();
});

test('the released router, which cannot be replaced yet, shares nothing', { skip: NO_RELEASE }, async (t) => {
  const fleet = await rig(t, { start: false });
  const released = fleet.another('test-fleet', { build: 'unknown', program: releasedRouter(fleet.directory) });
  const { member } = await fleet.backend('old');
  value(await released.ensure());
  value(await released.publish(value(await released.stage('web', await contractOf(), [member]))));
  value(await released.hold('web', 60_000));
  released.close();
  await fleet.pid();
  const shared = await fleet.driver.share('web', orderFor(memberAt('next', member.backend.port)));
  assert.equal(!shared.ok && shared.refusal.code, 'router-outdated');
  assert.deepEqual(
    [value(await fleet.driver.share('web', null)), (await fleet.driver.tally('web')).kind],
    ['shared', 'absent'],
  );
  value(await fleet.driver.release('web'));
});
