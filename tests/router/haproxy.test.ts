import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFile, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer as createHttp2Server } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import type { RoutePort, RouteState } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { tryHaproxy } from '@idunn/drivers/haproxy';
import { type Outcome, seen, systemTimers } from '@idunn/kernel';
import { ask, contractOf, freePort, memberAt, rejectBeforeEffect, wire } from '@idunn/router/testing';
import { NO_HAPROXY } from '../e2e/lib/haproxy.ts';
import { FOR_B, pairIn } from './lib/certificates.ts';
import { haproxyRig } from './lib/haproxy.ts';
import { startLoad } from './lib/load.ts';
import { eventually, value } from './lib/rig.ts';
import { startStreamBackend } from './lib/tcp-backend.ts';

const codeOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'ok' : outcome.refusal.code);

async function stateOf(driver: RoutePort, route = 'web'): Promise<RouteState> {
  const read = await driver.read(route);
  assert.ok(read.kind === 'seen', JSON.stringify(read));
  return read.value;
}

describe('HAProxy', { skip: NO_HAPROXY }, () => {
  test('switches under load fail nothing and need no reload; neither does a reload fail anything', async (t) => {
    const { driver, haproxy, backend, serve } = await haproxyRig(t);
    const web = await contractOf({ holdMs: 20_000 });
    let writer = 'm0';
    const member = async (name: string) =>
      (await backend(name, (_, response) => (writer === name ? response.end(name) : rejectBeforeEffect(response))))
        .member;
    await serve(web, [await member('m0')]);
    const worker = await haproxy.worker();
    const load = startLoad(web.listen.port, 8);
    t.after(() => load.stop());
    for (const name of ['m1', 'm2', 'm3']) {
      const staged = value(await driver.stage('web', web, [await member(name)]));
      await load.turn();
      value(await driver.hold('web', web.holdMs));
      writer = name;
      value(await driver.publish(staged));
      await load.turn();
      assert.partialDeepStrictEqual(await driver.switchReport('web'), seen({ held: 8, failed: 0 }));
    }
    assert.equal(await haproxy.worker(), worker);
    await serve(await contractOf({ name: 'other' }), [], 'other');
    assert.notEqual(await haproxy.worker(), worker);
    await load.turn();
    assert.deepEqual((await load.stop()).failures, []);
  });

  test('a hold ends without the daemon, and refuses what is beyond its limit', async (t) => {
    const { driver, backend, serve } = await haproxyRig(t);
    const web = await contractOf({ holdRequests: 1, holdMs: 60_000 });
    await serve(web, [(await backend('old')).member]);
    value(await driver.hold('web', 60_000));
    const asked = [ask(web.listen.port), ask(web.listen.port)];
    assert.equal((await Promise.race(asked)).status, 503);
    value(await driver.hold('web', 20));
    driver.close();
    assert.ok((await Promise.all(asked)).some(({ body }) => body === 'old'));
    assert.partialDeepStrictEqual(await driver.switchReport('web'), seen({ held: 1, failed: 1, full: 1 }));
  });

  test('a request to a member that died reaches the next one', async (t) => {
    const { haproxy, backend, serve } = await haproxyRig(t);
    const web = await contractOf({ holdMs: 30_000 });
    await serve(web, [memberAt('dead', await freePort())]);
    const answer = ask(web.listen.port, { method: 'POST', body: 'x' });
    await eventually('it is tried', async () => (await haproxy.ask('@1 show sess')).includes('srv=activation-dead'));
    await serve(web, [(await backend('next')).member]);
    assert.equal((await answer).body, 'next');
  });

  test('streams are held, observed, counted over a reload, and cut when the drain ends', async (t) => {
    const { driver, haproxy, serve } = await haproxyRig(t);
    const web = await contractOf({ protocol: 'tcp', proxyProtocol: true, holdMs: 60_000 });
    const echo = (name: string) => startStreamBackend(t, name, (socket) => socket.pipe(socket).write(name));
    const [old, next] = [(await echo('old')).member, (await echo('next')).member];
    await serve(web, [old]);
    const first = await wire(web.listen.port);
    await first.until('old\r\n\r\n\0\r\nQUIT\n');
    await serve(await contractOf({ name: 'other' }), [], 'other');
    const second = await wire(web.listen.port);
    await second.until('old');
    value(await driver.hold('web', web.holdMs));
    const held = await wire(web.listen.port);
    await eventually('it is held', async () => /:web srv=<none>/.test(await haproxy.ask('@1 show sess')));
    await serve(web, [next]);
    await held.until('next');
    assert.deepEqual(
      await driver.observe('web', null),
      seen({ incarnation: next.incarnation, status: null, body: null }),
    );
    assert.deepEqual(await driver.drain('web', old.incarnation, 60_000), seen(2));
    await driver.drain('web', old.incarnation, 1);
    await Promise.all([first.ended(), second.ended()]);
    held.write('still here');
    await held.until('still here');
    held.socket.destroy();
  });

  test('names, prefixes and forwarded headers', async (t) => {
    const { driver, backend, serve } = await haproxyRig(t);
    const base = await contractOf({ trustedProxies: [] });
    const routes: Record<string, Partial<RouteContract>> = {
      api: { names: ['a.test'], prefixes: ['/api', '/api/v1.0'], stripPrefix: true },
      web: { names: ['a.test'] },
      wild: { names: ['*.test'], prefixes: ['/x'], trustedProxies: ['127.0.0.1'] },
    };
    for (const [name, more] of Object.entries(routes)) {
      const { member } = await backend(name, ({ url, headers }, response) => {
        const said = [name, url, headers['x-forwarded-prefix'] ?? '-', headers['x-forwarded-for']].join(' ');
        response.writeHead(url === '/ill' ? 500 : 200).end(url === '/ill' ? `${name} hunter2` : said);
      });
      await serve({ ...base, name, ...more }, [member], name);
    }
    const forged = {
      'x-forwarded-for': '192.0.2.1',
      'x-forwarded-prefix': '/no',
      'idunn-observe': '0123456789abcdef/ill',
    };
    for (const [host, path, expected] of [
      ['A.test:80', '/api?q', 'api /?q /api 127.0.0.1'],
      ['a.test', '/api/v1.0/a%2Fb', 'api /a%2Fb /api/v1.0 127.0.0.1'],
      ['a.test.', '/apix', 'web /apix - 127.0.0.1'],
      ['b.test', '/x/y', 'wild /x/y - 192.0.2.1, 127.0.0.1'],
      ['b.test', '/y', 404],
      ['c.b.test', '/x', 421],
      ...['/x/../api', '/%61pi', '/api%2Fx', '/api\\x', '/api;a/x', '//api', '/api//x'].map(
        (one) => ['a.test', one, 400] as const,
      ),
    ] as const) {
      const { status, body } = await ask(base.listen.port, { path, headers: { host, ...forged } });
      assert.equal(status === 200 ? body : status, expected, `${host} ${path}`);
    }
    for (const name of Object.keys(routes)) {
      assert.partialDeepStrictEqual(
        await driver.observe(name, '/ill'),
        seen({ status: 500, body: `${name} [secret]` }),
      );
    }
  });

  test('TLS, a redirect, h2c, and a renewed certificate', async (t) => {
    const { driver, haproxy, serve } = await haproxyRig(t);
    const files = pairIn(haproxy.directory);
    const redirect = { host: '127.0.0.1', port: await freePort() };
    const secure = { tls: { certificates: [files] }, names: ['a.example.org'] };
    const web = await contractOf({ ...secure, redirect, serviceProtocol: 'h2c', limits: { connections: 4 } });
    const service = createHttp2Server((_, response) => response.end('two')).listen(0, '127.0.0.1');
    t.after(() => service.close());
    await once(service, 'listening');
    await serve(web, [memberAt('two', (service.address() as AddressInfo).port)]);
    assert.partialDeepStrictEqual(await driver.observe('web', '/'), seen({ status: 200 }));
    const moved = await ask(redirect.port, { path: '/a?b', headers: { host: 'a.example.org' } });
    assert.deepEqual([moved.status, moved.headers.location], [308, `https://a.example.org:${web.listen.port}/a?b`]);
    const stream = await startStreamBackend(t, 'stream', () => undefined);
    await serve(await contractOf({ ...secure, name: 'stream', protocol: 'tcp' }), [stream.member]);
    assert.partialDeepStrictEqual(
      await driver.observe('stream', null),
      seen({ incarnation: stream.member.incarnation }),
    );

    await writeFile(files.certificate, FOR_B.certificate);
    await driver.renew();
    const [half] = (await stateOf(driver)).certificates;
    assert.deepEqual(half?.names, ['a.example.org', 'www.a.example.org']);
    assert.match(half.problem ?? '', /is not its private key/);
    await writeFile(files.key, FOR_B.key);
    await driver.renew();
    const client = connectTls({ ...web.listen, rejectUnauthorized: false, ALPNProtocols: ['h2'] });
    t.after(() => client.destroy());
    await once(client, 'secureConnect');
    assert.equal(client.alpnProtocol, 'h2');
    assert.equal(client.getPeerX509Certificate()?.toString().trim(), FOR_B.certificate.trim());
    for (const route of ['web', 'stream']) value(await driver.remove(route));
    assert.deepEqual(await readdir(haproxy.settings.directory), []);
  });

  test('what a person changes is seen, and the next publication mends it', async (t) => {
    const { driver, haproxy, file, backend, serve } = await haproxyRig(t);
    const web = await contractOf();
    const [old, next] = [(await backend('old')).member, (await backend('next')).member];
    await serve(web, [old]);
    const server = `idunn:test-fleet:web/${/server (activation\S+)/.exec(await readFile(file, 'utf8'))?.[1]}`;
    for (const change of ['state maint', 'weight 0', `addr 127.0.0.1 port ${next.backend.port}`]) {
      await haproxy.ask(`@1 set server ${server} ${change}`);
      const { members, amiss } = await stateOf(driver);
      assert.deepEqual([members, amiss?.kind], [[], 'edited'], change);
      await serve(web, [old]);
      assert.equal((await ask(web.listen.port)).body, 'old');
    }
    await appendFile(file, '  http-request deny\n');
    assert.match((await stateOf(driver)).amiss?.because ?? '', /was edited/);
    assert.equal(codeOf(await driver.stage('web', web, [next])), 'haproxy-file-edited');
    await serve(web, [{ ...old, activation: 'restarted' }]);
    assert.match(await readFile(file.replace(/cfg$/, 'edited'), 'utf8'), /http-request deny/);
  });

  test('a deleted file is written again, also when HAProxy has started without it', async (t) => {
    const { driver, haproxy, file, backend, serve } = await haproxyRig(t);
    const web = await contractOf();
    await serve(web, [(await backend('old')).member]);
    const isWell = async (): Promise<boolean> => {
      const read = await driver.read('web');
      return read.kind === 'seen' && read.value.amiss === undefined;
    };
    await rm(file);
    assert.match((await stateOf(driver)).amiss?.because ?? '', /was deleted/);
    await eventually('it is written', isWell);
    await haproxy.stop();
    await rm(file);
    await haproxy.start();
    await eventually('it is loaded', isWell);
    assert.equal((await ask(web.listen.port)).body, 'old');
  });

  test('a route is emptied while HAProxy is stopped, but not while only its socket is missing', async (t) => {
    const { driver, haproxy, backend, serve } = await haproxyRig(t);
    const web = await contractOf();
    const { member } = await backend('old');
    await serve(web, [member]);
    await rm(haproxy.settings.socket);
    assert.equal(codeOf(await driver.stage('web', web, [])), 'haproxy-not-running');
    await haproxy.stop();
    assert.deepEqual(await driver.open('web', member.incarnation), seen(0));
    await serve(web, []);
    assert.deepEqual((await stateOf(driver)).members, []);
    assert.equal(codeOf(await driver.stage('web', web, [member])), 'haproxy-not-running');
  });

  test('I6: after a death behind each step of a publication, a restart serves and a repeat finishes', async (t) => {
    const { driver, another, haproxy, file, backend, serve } = await haproxyRig(t);
    const web = await contractOf();
    const [old, next] = [(await backend('old')).member, (await backend('next')).member];
    const restart = () => haproxy.stop().then(() => haproxy.start());
    await serve(web, [old]);
    const before = await readFile(file, 'utf8');
    const staged = value(await driver.stage('web', web, [next]));
    await haproxy.stop();
    assert.equal((await driver.read('web')).kind, 'unknown');
    assert.equal(codeOf(await driver.publish(staged)), 'haproxy-not-running');
    const after = await readFile(file, 'utf8');
    await haproxy.start();
    assert.equal((await ask(web.listen.port)).body, 'next');
    // The record alone is written; then the file too, but the worker was not told.
    for (const text of [before, after]) {
      await writeFile(file, before);
      await restart();
      await writeFile(file, text);
      const later = another();
      assert.partialDeepStrictEqual(await stateOf(later), { members: [old], amiss: { kind: 'lagging' } });
      value(await later.publish(staged));
      assert.deepEqual([(await stateOf(later)).members, await readFile(file, 'utf8')], [[next], after]);
    }
  });

  test('F26: a taken address is refused at the stage, and a failed reload leaves the file as it was', async (t) => {
    const { driver, haproxy, file, backend, serve } = await haproxyRig(t);
    const web = await contractOf();
    const [old, next] = [(await backend('old')).member, (await backend('next')).member];
    await serve(web, [old]);
    const before = await readFile(file, 'utf8');
    assert.equal(
      codeOf(await driver.stage('web', { ...web, listen: old.backend }, [next])),
      'route-listener-unavailable',
    );
    const staged = value(await driver.stage('web', { ...web, idleMs: 1_000 }, [next]));
    const main = await readFile(haproxy.main, 'utf8');
    await appendFile(haproxy.main, '  no such words\n');
    assert.equal(codeOf(await driver.publish(staged)), 'haproxy-not-reloaded');
    assert.deepEqual([await readFile(file, 'utf8'), (await ask(web.listen.port)).body], [before, 'old']);
    await writeFile(haproxy.main, main);
    value(await driver.publish(staged));
    assert.equal((await ask(web.listen.port)).body, 'next');
  });

  test('the trial says what is missing', async (t) => {
    const { haproxy } = await haproxyRig(t);
    const tried = (more = {}) => tryHaproxy({ ...haproxy.settings, ...more }, systemTimers);
    assert.equal((await tried()).kind, 'usable');
    assert.equal((await tried({ program: join(haproxy.directory, 'none') })).kind, 'missing');
    assert.match(JSON.stringify(await tried({ directory: haproxy.directory })), /does not read.*EXTRAOPTS/);
    await haproxy.stop();
    assert.match(JSON.stringify(await tried()), /No HAProxy listens/);
  });
});
