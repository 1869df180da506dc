import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent } from 'node:http';
import { createServer } from 'node:net';
import { after, test } from 'node:test';
import type { RouteContract } from '@idunn/config';
import { ask, contractOf, freePort, type TestBackend, textOf } from '@idunn/router/testing';
import { WebSocket, WebSocketServer } from 'ws';
import { NO_RELEASE, releasedRouter } from '../e2e/lib/released.ts';
import { pairIn } from './lib/certificates.ts';
import { askOn, sessionWith } from './lib/http2-client.ts';
import { eventually, gone, type Rig, rig, value } from './lib/rig.ts';

const shared = await rig({ after });

/** Answers with its name, the target that it got and the prefix that it was told. */
const echo = (fleet: Rig, name: string): Promise<TestBackend> =>
  fleet.backend(name, ({ url, headers }, response) => {
    const told = headers['x-forwarded-prefix'] ?? headers['x_forwarded_prefix'] ?? '-';
    response.end(`${name} ${url} ${String(told)}`);
  });

/** On one address: `web` without a prefix, `api` under /api, and `v2` under /api/v2 and /next, stripped. */
async function site(fleet: Rig, more: Partial<RouteContract> = {}) {
  const base = await contractOf(more);
  const { port } = base.listen;
  const serve = async (name: string, own: Partial<RouteContract>) => {
    const [contract, backend] = [{ ...base, name: `${name}-${port}`, ...own }, await echo(fleet, name)];
    await fleet.serve(contract, [backend.member], name);
    return { contract, backend };
  };
  const web = await serve('web', { redirect: null });
  const api = await serve('api', { prefixes: ['/api'], trustedProxies: [] });
  const v2 = await serve('v2', { prefixes: ['/api/v2', '/next'], stripPrefix: true, redirect: null });
  const get = async (path: string, headers = {}): Promise<string> => (await ask(port, { path, headers })).body;
  return { port, web, api, v2, get };
}

const ANSWERS = {
  '/api/x': 'api /api/x -',
  '/apix': 'web /apix -',
  '/api?q': 'api /api?q -',
  '/api/v2/a%2Fb?q': 'v2 /a%2Fb?q /api/v2',
  '/': 'web / -',
  '/next?q': 'v2 /?q /next',
};

test('each request of one connection goes to its longest prefix, and no client names a prefix', async (t) => {
  const { port, get } = await site(shared);
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  t.after(() => agent.destroy());
  const headers = { 'X-Forwarded-Prefix': '/forged', X_Forwarded_Prefix: '/forged' };
  for (const [path, answer] of Object.entries(ANSWERS)) {
    assert.equal((await ask(port, { path, agent, headers })).body, answer);
  }
  assert.equal(await get('/next', { Connection: 'x-forwarded-prefix' }), 'v2 / /next');
  assert.equal(await get(`http://127.0.0.1:${port}/next/x`), 'v2 /x /next');
});

test('a path that can be read in two ways reaches nobody', async () => {
  const { port, web, api, v2 } = await site(shared);
  for (const path of ['/x/../api', '/api/%2e%2e/x', '/%61pi', '//x/api', '/api//v2', '/next//x', '/next/../x']) {
    const { status, body } = await ask(port, { path });
    assert.deepEqual([path, status, /request-path-ambiguous/.test(body)], [path, 400, true]);
  }
  assert.deepEqual([web.backend.seen, api.backend.seen, v2.backend.seen], [[], [], []]);
});

test('a name without prefixes gets its requests as they came', async () => {
  const { web, get } = await site(shared);
  const own = { ...web.contract, name: 'own', names: ['own.example.org'] };
  await shared.serve(own, [(await echo(shared, 'own')).member], 'own');
  assert.equal(await get('//api/../x', { Host: 'own.example.org', 'X-Forwarded-Prefix': '/p' }), 'own //api/../x /p');
});

test('the route of the path decides whose forwarded headers are believed', async () => {
  const { web, api, get } = await site(shared);
  for (const path of ['/', '/api']) await get(path, { 'X-Forwarded-For': '192.0.2.1' });
  const told = [web, api].map(({ backend }) => backend.seen[0]?.headers['x-forwarded-for']);
  assert.deepEqual(told, ['192.0.2.1, 127.0.0.1', '127.0.0.1']);
});

test('a WebSocket goes to its prefix', async (t) => {
  const { port, v2 } = await site(shared);
  const server = new WebSocketServer({ server: v2.backend.server });
  server.on('connection', (socket, { url }) => socket.send(`v2 ${url}`));
  const client = new WebSocket(`ws://127.0.0.1:${port}/next/live`);
  t.after(() => client.terminate());
  const [said] = (await once(client, 'message')) as [Buffer];
  assert.equal(textOf(said), 'v2 /live');
});

test('one TLS connection carries streams to every prefix, and one redirect serves the whole name', async (t) => {
  const redirect = { host: '127.0.0.1', port: await freePort() };
  const tls = { certificates: [pairIn(shared.directory)] };
  const { port, web } = await site(shared, { names: ['a.example.org'], tls, redirect });
  const other = { ...web.contract, name: 'other', names: ['b.example.org'], prefixes: ['/api'] };
  await shared.serve(other, [(await echo(shared, 'other')).member], 'other');
  const session = sessionWith(port);
  t.after(() => session.close());
  const on = (host: string, path: string) => askOn(session, { ':authority': host, ':path': path });
  const replies = await Promise.all(Object.keys(ANSWERS).map(async (path) => (await on('a.example.org', path)).body));
  assert.deepEqual(replies, Object.values(ANSWERS));
  assert.equal((await on('b.example.org', '/api')).status, 421);
  for (const path of ['/', '/api/x', '/next']) {
    const { headers } = await ask(redirect.port, { path, headers: { Host: 'a.example.org' } });
    assert.equal(headers.location, `https://a.example.org:${port}${path}`);
  }
});

test('a prefix that switches or is down keeps its requests, until its route is removed', async () => {
  const { port, web, api, get } = await site(shared);
  const { driver } = shared;
  value(await driver.hold(api.contract.name, 10_000));
  const held = get('/api/x');
  await eventually('it is held', async () => (await shared.counted(api.contract.name)).heldNow === 1);
  assert.equal(await get('/'), 'web / -');
  await shared.serve(api.contract, [(await echo(shared, 'new')).member], 'api');
  assert.equal(await held, 'new /api/x -');
  await shared.serve(api.contract, [], 'api');
  assert.match(await get('/api/x'), /route-without-member/);
  value(await driver.remove(api.contract.name));
  assert.equal(await get('/api/x'), 'web /api/x -');
  value(await driver.remove(web.contract.name));
  const { status, body } = await ask(port, { path: '/api/x' });
  assert.deepEqual([status, /request-path-unrouted/.test(body)], [404, true]);
});

test('F9: a prefix of another target is refused', async () => {
  const { api } = await site(shared);
  const staged = await shared.driver.stage('late', { ...api.contract, name: 'late' }, []);
  assert.equal(!staged.ok && staged.refusal.code, 'route-listener-unavailable');
});

test('a deployment observes its own route by a health path under any prefix, and nobody else can', async () => {
  const { web, api, v2, get } = await site(shared);
  for (const { contract, backend } of [web, api, v2]) {
    for (const path of ['/healthz', '/next/healthz']) {
      const observed = await shared.driver.observe(contract.name, path);
      assert.equal(observed.kind === 'seen' && observed.value.incarnation, backend.member.incarnation);
      assert.equal(backend.seen.at(-1)?.url, path);
    }
  }
  assert.equal(await get('/healthz', { 'Idunn-Observe': 'observe-0123456789abcdef' }), 'web /healthz -');
});

test('prefixes outlast a successor, and come back together to an address that was taken', async (t) => {
  const fleet = await rig(t);
  const { port, web, api, get } = await site(fleet);
  const first = await fleet.pid();
  fleet.driver.close();
  const next = fleet.another('test-fleet', { build: 'sha256:next' });
  const { pid } = value(await next.ensure());
  await gone(first);
  for (const [path, answer] of Object.entries(ANSWERS)) assert.equal(await get(path), answer);
  const read = await next.read(api.contract.name);
  assert.deepEqual(read.kind === 'seen' && read.value.prefixes, ['/api']);
  value(await next.stop());
  next.close();
  await gone(pid);
  const stranger = createServer();
  await once(stranger.listen(port, '127.0.0.1'), 'listening');
  await fleet.pid();
  await once(stranger.close(), 'close');
  await fleet.serve(web.contract, [web.backend.member], 'web');
  assert.equal(await get('/api/x'), 'api /api/x -');
});

test('the released router, which cannot be replaced yet, takes no prefix', { skip: NO_RELEASE }, async (t) => {
  const fleet = await rig(t, { start: false });
  const released = fleet.another('test-fleet', { build: 'unknown', program: releasedRouter(fleet.directory) });
  const { pid } = value(await released.ensure());
  const contract = await contractOf();
  value(await released.publish(value(await released.stage('web', contract, [(await echo(fleet, 'web')).member]))));
  value(await released.hold('web', 60_000));
  released.close();
  assert.equal(await fleet.pid(), pid);
  const api = { ...(await contractOf({ name: 'api' })), prefixes: ['/api'] };
  const staged = await fleet.driver.stage('api', api, []);
  assert.equal(!staged.ok && staged.refusal.code, 'router-outdated');
  value(await fleet.driver.release('web'));
});

test('a prefix can match as text, and the app can get another in its place', async () => {
  const base = await contractOf();
  const [web, api] = [await echo(shared, 'web'), await echo(shared, 'api')];
  const rules = { prefixes: ['/v'], matchAsText: true, stripPrefix: true, addPrefix: '/in/2' } as const;
  await shared.serve({ ...base, name: `web-${base.listen.port}`, addPrefix: '/site' }, [web.member], 'web');
  await shared.serve({ ...base, name: `api-${base.listen.port}`, ...rules }, [api.member], 'api');
  const get = (path: string) => ask(base.listen.port, { path });
  assert.equal((await get('/v/users?q')).body, 'api /in/2/users?q /v');
  assert.equal((await get('/v1')).body, 'api /in/2/1 /v');
  assert.equal((await get('/x')).body, 'web /site/x -');
  for (const path of ['/v../secret', '/v%2e%2e/secret', '/../secret']) assert.equal((await get(path)).status, 400);
});

test('a protected path covers the paths that begin alike, if the open website leads to the same app', async () => {
  for (const isSameApp of [true, false]) {
    const base = await contractOf();
    const [web, other] = [await echo(shared, 'web'), await echo(shared, 'other')];
    const { listen, names } = base;
    const staff = {
      name: 'staff',
      listen,
      names,
      tls: null,
      redirect: null,
      prefixes: ['/staff'],
      allow: ['192.0.2.1'],
    };
    const member = { ...web.member, websites: { staff: (isSameApp ? web : other).member.backend } };
    await shared.serve({ ...base, name: `app-${listen.port}`, websites: [staff] }, [member], `app-${listen.port}`);
    const statuses = ['/', '/staff/x', '/staff.php', '/Staff.php'].map(
      async (path) => (await ask(listen.port, { path })).status,
    );
    assert.deepEqual(await Promise.all(statuses), isSameApp ? [200, 403, 403, 400] : [200, 403, 200, 200]);
  }
});
