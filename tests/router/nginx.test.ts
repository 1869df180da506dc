import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:http';
import { get } from 'node:https';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import type { RoutePort, RouteState } from '@idunn/authority';
import { routePortContract } from '@idunn/authority/testing';
import { NGINX_HTTP, tryNginx } from '@idunn/drivers/nginx';
import { type Outcome, seen, systemTimers } from '@idunn/kernel';
import {
  ask,
  type BackendHandler,
  bodyOf,
  contractOf,
  freePort,
  startBackend,
  textOf,
  wire,
} from '@idunn/router/testing';
import { WebSocket, WebSocketServer } from 'ws';
import { NO_NGINX } from '../e2e/lib/nginx.ts';
import { pairIn } from './lib/certificates.ts';
import { nginxRig } from './lib/nginx.ts';
import { eventually, value } from './lib/rig.ts';

async function backend(t: TestContext, name: string, handler?: BackendHandler) {
  const made = await startBackend(name, handler);
  t.after(() => made.close());
  return made;
}

const codeOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'ok' : outcome.refusal.code);

async function stateOf(driver: RoutePort, route = 'web'): Promise<RouteState> {
  const read = await driver.read(route);
  assert.equal(read.kind, 'seen');
  return read.value;
}

/** The driver sets one timer of the route's `holdMs` for each request that it holds, and one for the hold. */
function countingTimers(holdMs: number) {
  const counted = { timers: 0, withdrawn: 0 };
  const after = (ms: number, fire: () => void): (() => void) => {
    const withdraw = systemTimers.after(ms, fire);
    if (ms !== holdMs) return withdraw;
    counted.timers++;
    return () => {
      counted.withdrawn++;
      withdraw();
    };
  };
  return { counted, timers: { ...systemTimers, after } };
}

/** A route `web` that serves `a`, and a second member. */
async function serving(t: TestContext, more: Parameters<typeof contractOf>[0] = {}) {
  const rig = await nginxRig(t);
  const [web, a, b] = [await contractOf(more), await backend(t, 'a'), await backend(t, 'b')];
  await rig.serve(web, [a.member]);
  return { ...rig, web, port: web.listen.port, a, b, fragment: join(rig.nginx.settings.http, 'idunn-test.conf') };
}

describe('nginx', { skip: NO_NGINX, concurrency: 4 }, () => {
  routePortContract(
    'nginx',
    async (t) => {
      const over = new AbortController();
      t.after(() => over.abort());
      const web = await contractOf({ holdMs: 4_999 });
      const { counted, timers } = countingTimers(web.holdMs);
      const arrived = Promise.withResolvers<void>();
      const member = async (name: string) => {
        const made = await backend(t, name, ({ url }, response) =>
          url === '/endless' ? arrived.resolve() : void response.end(`activation-${name}`),
        );
        return made.member;
      };
      const send = async (path: string) =>
        (await fetch(`http://127.0.0.1:${web.listen.port}${path}`, { signal: over.signal })).text();
      return {
        route: await (await nginxRig(t)).another(timers),
        contracts: [web, await contractOf({ name: 'other' })],
        members: [await member('old'), await member('next')],
        async sendHeld() {
          const [before, answer] = [counted.timers, send('/')];
          await eventually('it is held', () => counted.timers > before);
          return { answer };
        },
        sendEndless: async () => void (await Promise.race([send('/endless'), arrived.promise])),
      };
    },
    NGINX_HTTP,
  );

  test('a switch keeps the workers and their clients, and a restart comes up with the member', async (t) => {
    const { nginx, serve, driver, web, port, b } = await serving(t);
    const agent = new Agent({ keepAlive: true });
    t.after(() => agent.destroy());
    let connections = 0;
    const sockets = new WeakSet();
    agent.on('free', (socket: object) => {
      if (!sockets.has(socket)) connections++;
      sockets.add(socket);
    });
    assert.equal((await ask(port, { agent })).body, 'a');
    await serve(web, [b.member]);
    assert.equal((await ask(port, { agent })).body, 'b');
    assert.equal(connections, 1);

    await nginx.stop();
    assert.equal((await driver.read('web')).kind, 'unknown');
    assert.equal(codeOf(await driver.stage('web', web, [b.member])), 'proxy-unreachable');
    await nginx.start();
    assert.equal((await ask(port)).body, 'b');
    await serve(web, []);
    assert.partialDeepStrictEqual(await ask(port), { status: 503, headers: { 'retry-after': '1' } });

    value(await driver.remove('web'));
    await assert.rejects(ask(port), { code: 'ECONNREFUSED' });
    assert.deepEqual([readdirSync(nginx.settings.http), readdirSync(nginx.settings.links)], [[], []]);
  });

  for (const protocol of ['http', 'tcp'] as const) {
    test(`a route of ${protocol} is emptied while nginx is stopped, and nginx starts without its member`, async (t) => {
      const { nginx, serve, driver, web, port, a } = await serving(t, { protocol });
      await nginx.stop();
      await serve(web, []);
      assert.deepEqual((await stateOf(driver)).members, []);
      await nginx.start();
      await ask(port).catch(() => undefined);
      assert.deepEqual([a.seen, (await stateOf(driver)).amiss], [[], undefined]);
    });
  }

  test('a hold keeps a large body, turns away what is too much, and ends by itself or with its daemon', async (t) => {
    const { driver: first, another, nginx, web, port } = await serving(t, { holdRequests: 1, holdMs: 59_999 });
    first.close();
    const { counted, timers } = countingTimers(web.holdMs);
    const driver = await another(timers);
    const sized = await backend(t, 'sized', (_, response, body) => response.end(String(body.length)));
    const staged = value(await driver.stage('web', web, [sized.member]));
    value(await driver.hold('web', 60_000));
    const impatient = await wire(port);
    impatient.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
    await eventually('it is held', () => counted.timers === 1);
    impatient.socket.destroy();
    await eventually('it has left', () => counted.withdrawn === 1);
    const held = ask(port, { method: 'POST', body: Buffer.alloc(3_000_000) });
    await eventually('it is held', () => counted.timers === 2);
    assert.equal((await ask(port)).status, 503);
    value(await driver.publish(staged));
    assert.equal((await held).body, '3000000');
    assert.partialDeepStrictEqual(
      await driver.switchReport('web'),
      seen({ held: 2, failed: 2, full: 1, abandoned: 1 }),
    );

    value(await driver.hold('web', 50));
    assert.equal((await ask(port)).body, '0');
    driver.close();
    // What a killed daemon leaves.
    writeFileSync(join(nginx.settings.links, 'test/web.held'), '');
    assert.equal((await ask(port, { method: 'POST', body: 'abc' })).body, '3');
  });

  test('a request that passed before the hold counts, though its body or its connection comes later', async (t) => {
    const { driver: first, another, port, a } = await serving(t);
    first.close();
    const due: (() => void)[] = [];
    const after = (ms: number, fire: () => void): (() => void) => {
      if (ms !== 20) return systemTimers.after(ms, fire);
      due.push(fire);
      return () => undefined;
    };
    const driver = await another({ ...systemTimers, after });
    const slow = await wire(port);
    t.after(() => slow.socket.destroy());
    slow.write('POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\n');
    await once(a.server, 'request');
    value(await driver.hold('web', 60_000));
    const counted = driver.open('web', a.member.incarnation);
    await stateOf(driver);
    // In the place of a worker that lost the CPU.
    const late = await wire(a.member.backend.port);
    t.after(() => late.socket.destroy());
    for (const fire of due) fire();
    assert.deepEqual(await counted, seen(2));
  });

  test('names, prefixes, limits, forwarded headers and WebSockets', async (t) => {
    const { serve, driver, web, port, a, b } = await serving(t, { names: ['a.test', '*.b.test'], trustedProxies: [] });
    const api = { ...web, name: 'api', names: ['a.test'], prefixes: ['/api'], trustedProxies: ['127.0.0.0/8'] };
    await serve({ ...api, stripPrefix: true, limits: { bodyBytes: 10 } }, [b.member]);
    const claims = { 'x-forwarded-for': '192.0.2.1', 'x-forwarded-proto': 'https', 'x-forwarded-prefix': '/no' };
    const answer = async (host: string, path: string, body?: string) => {
      const sent = { path, headers: { host, ...claims }, ...(body === undefined ? {} : { method: 'POST', body }) };
      const got = await ask(port, sent);
      return got.status === 200 ? `${got.body} ${(got.body === 'a' ? a : b).seen.at(-1)?.url}` : got.status;
    };
    for (const [host, path, expected] of [
      ['x.b.test', '/api', 'a /api'],
      ['x.y.b.test', '/', 421],
      ['a.test', '/apix//a%2Fb?q=%20', 'a /apix//a%2Fb?q=%20'],
      ['a.test', '/api?q', 'b /?q'],
      ['a.test', '/api/a%2Fb%20c?q', 'b /a%2Fb%20c?q'],
      ['a.test', '/%61pi/x', 400],
      ['a.test', '/api//x', 400],
      ['a.test', '/api/%2e%2e/x', 400],
    ] as const) {
      assert.equal(await answer(host, path), expected, host + path);
    }
    const forwarded = ({ seen: all }: typeof a) => Object.keys(claims).map((name) => all.at(-1)?.headers[name]);
    assert.deepEqual(forwarded(a), ['127.0.0.1', 'http', undefined]);
    assert.deepEqual(forwarded(b), ['192.0.2.1, 127.0.0.1', 'https', '/api']);
    assert.equal(await answer('a.test', '/api', 'more than ten bytes'), 413);
    assert.deepEqual(
      await driver.observe('api', '/up'),
      seen({ incarnation: b.member.incarnation, status: 200, body: null }),
    );
    assert.partialDeepStrictEqual(b.seen.at(-1), { url: '/up' });
    assert.equal(b.seen.at(-1)?.headers['idunn-observe'], undefined);

    new WebSocketServer({ server: a.server }).on('connection', (socket) => socket.send('hello'));
    const socket = new WebSocket(`ws://127.0.0.1:${port}/`, { headers: { host: 'a.test' } });
    assert.equal(textOf(((await once(socket, 'message')) as [Buffer])[0]), 'hello');
    assert.deepEqual(await driver.open('web', a.member.incarnation), seen(1));
    socket.terminate();
    await b.close();
    assert.equal((await driver.observe('api', '/up')).kind, 'unknown');
  });

  test('TLS, its redirect, and the certificate that nginx really serves', async (t) => {
    const { nginx, serve, driver } = await nginxRig(t);
    const redirect = { host: '127.0.0.1', port: await freePort() };
    const web = await contractOf({
      names: ['a.example.org'],
      tls: { certificates: [pairIn(nginx.directory)] },
      redirect,
    });
    const a = await backend(t, 'a');
    await serve(web, [a.member]);
    const headers = { host: 'a.example.org' };
    const asked = get({ ...web.listen, headers, rejectUnauthorized: false, agent: false });
    assert.equal(await bodyOf(((await once(asked, 'response')) as [never])[0]), 'a');
    assert.equal(a.seen[0]?.headers['x-forwarded-proto'], 'https');
    const moved = await ask(redirect.port, { path: '/x?q', headers });
    assert.deepEqual([moved.status, moved.headers.location], [308, `https://a.example.org:${web.listen.port}/x?q`]);
    assert.partialDeepStrictEqual((await stateOf(driver)).certificates, [
      { names: ['a.example.org', 'www.a.example.org'], expiresAtMs: Date.UTC(2120, 0), problem: null },
    ]);
    assert.equal((await driver.observe('web', '/')).kind, 'seen');
  });

  test('a stream switches by a reload, and an open one stays with its member', async (t) => {
    const { serve, driver, web, port, a, b } = await serving(t, { protocol: 'tcp' });
    a.server.keepAliveTimeout = 0;
    const open = await wire(port);
    t.after(() => open.socket.destroy());
    open.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
    await open.until('\r\n\r\na');
    await serve(web, [b.member]);
    await eventually('new streams reach b', async () => (await ask(port)).body === 'b');
    assert.deepEqual((await stateOf(driver)).members, [b.member]);
    assert.deepEqual(await driver.open('web', a.member.incarnation), seen(1));
    assert.equal((await driver.observe('web', null)).kind, 'seen');
    await b.close();
    assert.equal((await driver.observe('web', null)).kind, 'unknown');
  });

  test('what nginx refuses is never in place, and no text becomes a directive', async (t) => {
    const { nginx, driver, web, a, fragment } = await serving(t);
    const before = readFileSync(fragment, 'utf8');
    const stage = (more: Partial<typeof web>) => driver.stage('web', { ...web, ...more }, [a.member]);
    const tls = { certificates: [{ certificate: '/nowhere/a.pem', key: '/nowhere/a.key' }] };
    assert.match(JSON.stringify(await stage({ tls })), /nginx-configuration-refused.*nowhere/);
    writeFileSync(
      join(nginx.settings.http, 'a.conf'),
      `server { listen 127.0.0.1:${web.listen.port}; server_name mine.test; }`,
    );
    assert.match(JSON.stringify(await stage({ names: ['mine.test'] })), /conflicting server name/);
    await assert.rejects(stage({ names: ['a; return 200'] }), TypeError);
    await assert.rejects(stage({ tls: { certificates: [{ certificate: '/a"; b "', key: '/$host' }] } }), TypeError);
    assert.equal(readFileSync(fragment, 'utf8'), before);
    assert.deepEqual(
      readdirSync(nginx.directory).filter((name) => name.startsWith('.')),
      [],
    );

    assert.equal((await tryNginx(nginx.settings, 'stream')).kind, 'usable');
    assert.equal((await tryNginx({ ...nginx.settings, stream: nginx.directory }, 'stream')).kind, 'unusable');
    assert.equal((await tryNginx({ ...nginx.settings, program: join(nginx.directory, 'none') })).kind, 'missing');
  });

  test('an nginx that keeps its old configuration is refused as lagging, and can still start', async (t) => {
    const { nginx, driver, web, port, b } = await serving(t);
    const listen = { host: '127.0.0.1', port: await freePort() };
    const taker = createServer().listen(listen);
    t.after(() => taker.close());
    const staged = value(await driver.stage('web', { ...web, listen }, [b.member]));
    assert.equal(codeOf(await driver.publish(staged)), 'proxy-lagging');
    await nginx.stop();
    await nginx.start();
    assert.equal((await ask(port)).body, 'a');
    taker.close();
    value(await driver.publish(staged));
    assert.equal((await ask(listen.port)).body, 'b');
  });

  test('an edited fragment stops a new build; once deleted it is written and loaded again', async (t) => {
    const { nginx, driver, web, port, b, fragment } = await serving(t);
    writeFileSync(fragment, readFileSync(fragment, 'utf8').replace('location / {', '$& return 418;'));
    process.kill(nginx.pid(), 'SIGHUP');
    await eventually('the edit is loaded', async () => (await ask(port)).status === 418);
    assert.equal((await stateOf(driver)).amiss?.kind, 'edited');
    assert.equal(codeOf(await driver.stage('web', web, [b.member])), 'proxy-edited');
    assert.match(readFileSync(fragment, 'utf8'), /418/);
    rmSync(fragment);
    assert.equal((await stateOf(driver)).amiss, undefined);
    await eventually('the edit is gone', async () => (await ask(port)).status === 200);
    // Waits for the mending's turn to end.
    value(await driver.remove('none'));
  });

  test('I9: a restart does not wait for an edited fragment, and keeps the edit beside it', async (t) => {
    const { serve, driver, web, port, a, b, fragment } = await serving(t);
    appendFileSync(fragment, '# mine\n');
    await serve(web, [{ ...b.member, incarnation: a.member.incarnation }]);
    assert.equal((await ask(port)).body, 'b');
    assert.equal((await stateOf(driver)).amiss, undefined);
    assert.match(readFileSync(fragment.replace(/conf$/, 'edited'), 'utf8'), /# mine/);
  });

  test('I6: after a death at any step of a publication, nginx comes to serve what is on record', async (t) => {
    const { nginx, driver, another, serve, web, port, a, b, fragment } = await serving(t);
    const [book, link] = [join(nginx.directory, 'records/routes.json'), join(nginx.settings.links, 'test/web.member')];
    const moved = { ...web, names: ['moved.test'] };
    value(await driver.stage('web', moved, [b.member]));
    const [stagedBook, oldFragment] = [readFileSync(book), readFileSync(fragment, 'utf8')];
    await serve(moved, [b.member]);
    const pointAtOld = (): void => {
      rmSync(link);
      symlinkSync(`at/127.0.0.1:${a.member.backend.port}`, link);
    };
    pointAtOld();
    assert.partialDeepStrictEqual(await stateOf(driver), { amiss: { kind: 'lagging' } });
    const body = async (host: string) => (await ask(port, { headers: { host } })).body;
    await eventually('the link follows the record', async () => (await body('moved.test')) === 'b');
    // Waits for the mending's turn to end.
    value(await driver.remove('none'));

    // Dead after nginx took up the fragment, before the record.
    driver.close();
    pointAtOld();
    writeFileSync(book, stagedBook);
    const later = await another();
    await eventually('the fragment follows the record', async () => (await body('any.test')) === 'a');
    value(await later.remove('none'));
    assert.equal(readFileSync(fragment, 'utf8'), oldFragment);
  });
});
