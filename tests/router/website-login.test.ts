import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { RouteContract } from '@idunn/config';
import { routeFiles } from '@idunn/drivers';
import { signingKeyFromSeed } from '@idunn/kernel';
import { type RouteSettings, signToken } from '@idunn/router';
import { ask, type BackendHandler, contractOf, type TestResponse, wire } from '@idunn/router/testing';
import { WebSocket, WebSocketServer } from 'ws';
import { pairIn } from './lib/certificates.ts';
import { askOn, sessionWith } from './lib/http2-client.ts';
import { eventually, gone, type Rig, rig, value } from './lib/rig.ts';

const router = await rig({ after });
const DASHBOARD = 'https://idunn.example.org';
const PAGE = { accept: 'text/html' };
const login = { open: ['/hooks'] };
const seedOf = (target: string): string => Buffer.alloc(32, target).toString('base64');
const filesOf = (on: Rig) => routeFiles({ stateFile: on.stateFile, logFile: join(on.directory, 'log', 'router.log') });
const cookieIn = ({ headers }: Pick<TestResponse, 'headers'>): string =>
  headers['set-cookie']?.[0]?.split(';')[0] ?? '';

async function admit(on: Rig, target: string, sessions: string[], more: Partial<RouteSettings> = {}): Promise<void> {
  const visitors = { dashboard: DASHBOARD, key: seedOf(target), sessions };
  value(await filesOf(on).write(target, { schema: 'idunn.route-settings/v1', visitors, ...more }));
  value(await on.driver.reloadSettings(target));
}

/** Answers the router's redirect as the daemon would. Returns the query of the way back. */
function ticketFor(location: string | undefined, changes: object = {}): string {
  const {
    service = '',
    website = '',
    origin = '',
    state = '',
    path = '',
  } = Object.fromEntries(new URL(location ?? '').searchParams);
  const times = { untilMs: Date.now() + 600_000, redeemByMs: Date.now() + 60_000 };
  const claims = { website, origin, state, path, session: 'ses-ada', user: 'Ada', ...times, ...changes };
  return `/.idunn/login?ticket=${signToken('ticket', claims, signingKeyFromSeed(seedOf(service)))}`;
}

async function logIn(port: number, changes: object = {}, prefix = ''): Promise<{ cookie: string }> {
  const sent = await ask(port, { path: `${prefix}/`, headers: PAGE });
  const path = prefix + ticketFor(sent.headers.location, changes);
  return { cookie: cookieIn(await ask(port, { path, headers: { cookie: cookieIn(sent) } })) };
}

async function site(name: string, more: Partial<RouteContract> = {}, handler?: BackendHandler) {
  const [backend, contract] = [await router.backend(name, handler), await contractOf({ name, login, ...more })];
  await router.serve(contract, [backend.member], name);
  await admit(router, name, ['ses-ada', 'ses-bo']);
  return { backend, contract, port: contract.listen.port, last: () => backend.seen.at(-1)?.headers ?? {} };
}

test('a page load goes to the dashboard and back, and all else gets 401', async () => {
  const { port, backend, last } = await site('admin');
  for (const request of [
    {},
    { method: 'POST', headers: PAGE, body: 'x' },
    { headers: { ...PAGE, 'sec-fetch-mode': 'cors' } },
    { headers: { ...PAGE, connection: 'Upgrade', upgrade: 'websocket' } },
    { headers: { 'idunn-user': 'Ada', 'idunn-observe': 'a'.repeat(40) } },
  ]) {
    const { status, headers } = await ask(port, request);
    assert.deepEqual([status, headers['www-authenticate']], [401, 'Idunn']);
  }
  const sent = await ask(port, { path: '//other.example/a?b=c', headers: PAGE });
  assert.ok(sent.headers.location?.startsWith(`${DASHBOARD}/visit?service=admin&`));
  const path = ticketFor(sent.headers.location, { user: 'Zoë 100%' });
  const back = await ask(port, { path, headers: { cookie: cookieIn(sent) } });
  assert.deepEqual([back.status, back.headers.location], [302, `http://127.0.0.1:${port}//other.example/a?b=c`]);
  assert.match(String(back.headers['set-cookie']), /; HttpOnly; SameSite=Lax$/);
  assert.equal(backend.seen.length, 0);

  const page = await ask(port, { headers: { cookie: cookieIn(back) } });
  assert.deepEqual([page.body, page.headers['cache-control']], ['admin', 'private']);
  assert.deepEqual([last()['idunn-user'], last().cookie], ['Zo%C3%AB 100%25', undefined]);
  const observed = await router.driver.observe('admin', '/', undefined);
  assert.equal(observed.kind === 'seen' && observed.value.status, 200);
  const log = () => readFile(filesOf(router).accessFiles('admin')[0], 'utf8').catch(() => '');
  await eventually('the return is logged', async () => (await log()).includes('/.idunn/login'));
  assert.doesNotMatch(await log(), /ticket|idunn-visit/);
});

test('a ticket works once, in time, and only in the browser that asked', async () => {
  const { port } = await site('tickets');
  const sent = await ask(port, { headers: PAGE });
  const [cookie, { location }] = [cookieIn(sent), sent.headers];
  const otherBrowser = cookieIn(await ask(port, { headers: PAGE }));
  const isRefused = async (path: string, nonce = cookie): Promise<void> => {
    const { headers } = await ask(port, { path, headers: { cookie: nonce } });
    assert.deepEqual([headers.location, headers['set-cookie']], [`http://127.0.0.1:${port}/.idunn/login`, undefined]);
  };
  const seenByOther = ticketFor(location);
  await isRefused(seenByOther, otherBrowser);
  await isRefused(seenByOther);
  for (const changes of [{ redeemByMs: 1 }, { session: 'ses-eve' }, { website: 'api' }, { origin: 'http://a.test' }])
    await isRefused(ticketFor(location, changes));
  await isRefused(ticketFor(location?.replace('service=tickets', 'service=admin')));
  assert.match((await ask(port, { path: '/.idunn/login' })).body, /request-login-failed/);

  const ticket = ticketFor(location, { user: 'Bo' });
  const [name, token = ''] = cookieIn(await ask(port, { path: ticket, headers: { cookie } })).split('=');
  await isRefused(ticket);
  const statusWith = async (text = '') => (await ask(port, { headers: { cookie: `${name}=${text}` } })).status;
  const [claims = '', signature] = token.split('.');
  const renamed = Buffer.from(Buffer.from(claims, 'base64url').toString().replace('Bo', 'Al')).toString('base64url');
  const expired = { website: '', origin: `http://127.0.0.1:${port}`, session: 'ses-ada', user: 'Ada', untilMs: 1 };
  assert.equal(await statusWith(token), 200);
  assert.equal(await statusWith(`${renamed}.${signature}`), 401);
  assert.equal(await statusWith(ticket.split('=')[1]), 401);
  assert.equal(await statusWith(signToken('visit', expired, signingKeyFromSeed(seedOf('tickets')))), 401);
});

test('a token opens one website, and a stripped prefix counts as the visitor typed it', async () => {
  const [backend, first] = [await router.backend('shop'), await contractOf({ name: 'shop', login })];
  const api = { name: 'api', listen: first.listen, names: [], tls: null, redirect: null, prefixes: ['/api'] };
  const websites = [{ ...api, stripPrefix: true as const, login: { open: ['/api/push'] } }];
  await router.serve(
    { ...first, websites },
    [{ ...backend.member, websites: { api: backend.member.backend } }],
    'shop',
  );
  await admit(router, 'shop', ['ses-ada']);
  const { port } = first.listen;
  const [front, own] = [await logIn(port), await logIn(port, {}, '/api')];
  const status = async (path: string, headers = {}) => (await ask(port, { path, headers })).status;
  const swapped = { cookie: `${own.cookie.split('=')[0]}=${front.cookie.split('=')[1]}` };
  assert.deepEqual([await status('/api/x', own), await status('/', front), await status('/api/push')], [200, 200, 200]);
  assert.deepEqual([await status('/api/x', swapped), await status('/', own), await status('/push')], [401, 401, 401]);
  assert.equal(await status('/api/x', { 'x-forwarded-prefix': '/api/push' }), 401);
  assert.equal(await status('/', { ...front, host: 'other.example' }), 401);
});

test('no spelling leads from an open path to another', async () => {
  const { port, backend, last } = await site('hooks');
  const below = [
    '../a',
    '%2e%2e/a',
    '..%2fa',
    '%252e%252e/a',
    '..;/a',
    '.%09./a',
    '..\\a',
    '%c0%ae%c0%ae/a',
    './a',
    '/a',
  ];
  const others = ['/hooksa', '/hooks;a', '/HOOKS', '//hooks', '/a/../hooks', '/a?/hooks', '/hooks#/../a', '/hooks.a'];
  for (const path of [...below.map((rest) => `/hooks/${rest}`), ...others])
    assert.equal((await ask(port, { path })).status, 401, path);
  assert.equal(backend.seen.length, 0);
  for (const path of ['/hooks', '/hooks/', '/hooks/git/12:a-b.json?x=%2e%2e/..'])
    assert.equal((await ask(port, { method: 'POST', path, headers: { 'x-original-url': '/a' } })).status, 200, path);
  assert.equal(last()['x-original-url'], undefined);
});

test('no app gets or sets Idunn’s cookies, and no visitor names the person', async (t) => {
  const setsCookies: BackendHandler = (_, response) => {
    const own = ['idunn-visit-1=a', '__host-IDUNN-session=b; Secure', '=idunn-visit-1=c'];
    response.setHeader('set-cookie', [...own, 'theme=dark']).end();
  };
  const tls = { certificates: [pairIn(router.directory)] };
  const [closed, secure] = [await site('closed', {}, setsCookies), await site('secure', { tls })];
  const open = await contractOf({ name: 'open' });
  await router.serve(open, [closed.backend.member], 'open');
  const forged = { 'IDUNN-USER': 'root', idunn_user: 'root', 'Idunn.User': 'root' };
  const cookies = 'a=1; __Host-idunn-session=x; idunn-session-7000=y; b=2';
  const { cookie } = await logIn(closed.port);
  for (const [port, path, token, user] of [
    [closed.port, '/', cookie, ['Ada']],
    [closed.port, '/hooks', 'idunn-visit-1=z', []],
    [open.listen.port, '/', cookie, []],
  ] as const) {
    for (const more of [{}, { connection: 'Upgrade, Idunn-User', upgrade: 'websocket' }]) {
      const answer = await ask(port, { path, headers: { ...forged, ...more, cookie: `${token}; ${cookies}` } });
      const users = Object.entries(closed.last()).flatMap(([name, text]) => (name.startsWith('idunn') ? [text] : []));
      assert.deepEqual([users, closed.last().cookie, answer.headers['set-cookie']], [user, 'a=1; b=2', ['theme=dark']]);
    }
  }

  const session = sessionWith(secure.port);
  t.after(() => session.destroy());
  const sent = await askOn(session, PAGE);
  const back = await askOn(session, { ':path': ticketFor(sent.headers.location), cookie: cookieIn(sent) });
  assert.match(String(back.headers['set-cookie']), /^__Host-idunn-visit-\w+=.*; Secure$/);
  await askOn(session, { cookie: ['a=1', cookieIn(back), cookieIn(sent), 'b=2'] as never, idunn_user: 'root' });
  const { cookie: seen, 'idunn-user': user, idunn_user: underscored } = secure.last();
  assert.deepEqual([seen, user, underscored], ['a=1; b=2', 'Ada', undefined]);
});

test('a page of another origin can neither write nor open a WebSocket', async () => {
  const { port } = await site('writes');
  const visit = await logIn(port);
  const status = async (method: string, more: object) =>
    (await ask(port, { method, headers: { ...visit, ...more } })).status;
  assert.equal(await status('POST', { 'sec-fetch-site': 'same-site' }), 403);
  assert.equal(await status('GET', { origin: 'http://127.0.0.1:1', connection: 'Upgrade', upgrade: 'websocket' }), 403);
  assert.equal(await status('POST', { 'sec-fetch-site': 'same-origin', origin: 'null' }), 200);
  assert.equal(await status('POST', { origin: `http://127.0.0.1:${port}` }), 200);
  assert.equal(await status('GET', { 'sec-fetch-site': 'cross-site' }), 200);
});

test('the end of a session cuts its WebSocket and its stream, and nobody else’s', async () => {
  const { port, backend } = await site('live', {}, (_, response) => void response.write('first'));
  new WebSocketServer({ server: backend.server }).on('connection', (socket) =>
    socket.on('message', () => socket.send('!')),
  );
  const [ada, bo] = [await logIn(port), await logIn(port, { session: 'ses-bo' })];
  const socketOf = async (headers: typeof ada): Promise<WebSocket> => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}`, { headers });
    await once(socket, 'open');
    return socket;
  };
  const [ofAda, ofBo, stream] = [await socketOf(ada), await socketOf(bo), await wire(port)];
  stream.write(`GET / HTTP/1.1\r\nHost: 127.0.0.1:${port}\r\nCookie: ${ada.cookie}\r\n\r\n`);
  await stream.until('first');
  await Promise.all([once(ofAda, 'close'), stream.ended(), admit(router, 'live', ['ses-bo'])]);
  assert.equal((await ask(port, { headers: ada })).status, 401);
  ofBo.send('?');
  await once(ofBo, 'message');
  ofBo.terminate();
  await eventually('the app’s connections are closed', async () =>
    (await router.counted('live')).members.every(({ open }) => open === 0),
  );
});

test('a stranger wakes no service, and a router without settings admits nobody', async () => {
  const { port, backend } = await site('asleep');
  const visit = await logIn(port);
  const sleep = { phase: 'asleep' as const, activations: [backend.member.activation], since: new Date().toISOString() };
  await admit(router, 'asleep', ['ses-ada'], { sleep });
  assert.deepEqual([(await ask(port)).status, (await ask(port, { headers: PAGE })).status], [401, 302]);
  assert.ok(!router.events.some(({ kind }) => kind === 'wanted'));
  const waiting = ask(port, { headers: visit });
  await router.event(({ kind }) => kind === 'wanted');
  await admit(router, 'asleep', ['ses-ada']);
  assert.equal((await waiting).status, 200);

  value(await filesOf(router).write('asleep', null));
  value(await router.driver.reloadSettings('asleep'));
  assert.match((await ask(port, { headers: visit })).body, /route-login-unavailable/);
  assert.equal((await ask(port, { path: '/hooks' })).status, 200);
});

test('a request that was held before the login began is checked too', async () => {
  const [backend, contract] = [await router.backend('late'), await contractOf({ name: 'late', holdMs: 30_000 })];
  await router.serve(contract, [backend.member], 'late');
  value(await router.driver.hold('late', 30_000));
  const held = Promise.all(['/', '/hooks'].map(async (path) => (await ask(contract.listen.port, { path })).status));
  await eventually('both wait', async () => (await router.counted('late')).heldNow === 2);
  await router.serve({ ...contract, login }, [backend.member], 'late');
  assert.deepEqual(await held, [401, 200]);
});

test('a token outlives the router’s succession and its death, and passes the old machine after a move', async (t) => {
  const [old, next] = await Promise.all([rig(t), rig(t)]);
  const [target, forMs] = ['web', 600_000];
  const [before, contract] = [await contractOf({ login }), await contractOf({ login })];
  const [backend, entrance] = [await next.backend('moved'), contract.listen];
  await old.serve(before, [(await old.backend('old')).member]);
  const key = value(await next.driver.region.call('forward-accept', { target, contract, forMs }));
  await next.serve(contract, [backend.member]);
  await admit(next, target, ['ses-ada']);
  await old.serve(before, []);
  value(await old.driver.region.call('forward-pass', { target, key, entrance, forMs }));
  assert.equal((await ask(before.listen.port)).status, 401);
  const passed = await ask(before.listen.port, { headers: await logIn(before.listen.port) });
  assert.deepEqual([passed.body, backend.seen[0]?.headers.cookie], ['moved', undefined]);

  const headers = await logIn(entrance.port);
  const first = await next.pid();
  next.driver.close();
  const successor = next.another('test-fleet', { build: 'sha256:next' });
  const second = value(await successor.ensure()).pid;
  assert.notEqual(second, first);
  assert.equal((await ask(entrance.port, { headers })).body, 'moved');
  process.kill(second, 'SIGKILL');
  await gone(second);
  await eventually('a router serves again', async () => (await successor.ensure()).ok);
  assert.deepEqual([(await ask(entrance.port, { headers })).status, (await ask(entrance.port)).status], [200, 401]);
  await successor.stop();
  successor.close();
});
