import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, copyFileSync, readFileSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { request as secureRequest } from 'node:https';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import type { Login, PageLink } from '@idunn/client';
import { makeFleet } from './lib/fleet.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';
import { until } from './lib/until.ts';

/** Asks as the page does. */
function browserAt(link: string, ca?: Buffer) {
  const { origin, hash } = new URL(link);
  let credential = {};
  const ask = async (method: string, path: string, body = ''): Promise<IncomingMessage> => {
    const headers = { ...credential, origin, 'content-type': 'application/json', 'content-length': body.length };
    const asking = (ca ? secureRequest : request)(origin + path, { method, headers, agent: false, ...(ca && { ca }) });
    return (await once(asking.end(body), 'response'))[0] as IncomingMessage;
  };
  const status = async (...asked: Parameters<typeof ask>) => (await ask(...asked)).resume().statusCode;
  const logIn = async (): Promise<string> => {
    const answer = await ask('POST', '/v1/session', JSON.stringify({ secret: hash.slice(1) }));
    const [cookie = ''] = answer.headers['set-cookie'] ?? [];
    credential = { cookie: cookie.split(';')[0], 'idunn-session-key': (JSON.parse(await text(answer)) as Login).key };
    return cookie;
  };
  return { origin, ask, status, logIn };
}

test('the way in to the page', async (t) => {
  const fleet = await makeFleet(t);
  const daemon = await fleet.daemon();
  const open = async (...words: string[]) => {
    const argv = [fleet.command, '--fleet', fleet.directory, 'open', '--json', ...words];
    const child = spawn(process.execPath, argv, { stdio: ['ignore', 'pipe', 'inherit'] });
    const ended = once(child, 'exit');
    t.after(() => void child.kill());
    const link = JSON.parse(String((await once(child.stdout, 'data'))[0])) as PageLink;
    return { link, end: (signal?: 'SIGKILL') => child.kill(signal) && ended };
  };

  await t.test('a session by the relay outlives the daemon but not the command, and ends with its stream', async () => {
    const first = await open('--role', 'steward:ghostlight', '--for', 'bo');
    const browser = browserAt(first.link.url);
    assert.equal(await browser.status('GET', '/v1/status'), 401);
    // The body of a GET must not reach the operator's socket as a request.
    const inner = `POST /v1/page/sessions/end HTTP/1.1\r\nhost: idunn\r\ncontent-type: application/json\r\n`;
    assert.equal(await browser.status('GET', '/v1/status', `${inner}content-length: 11\r\n\r\n{"id":null}`), 401);
    await browser.logIn();
    const freeze = { kind: 'freeze', state: 'engaged', since: null, reason: 'from the page' };
    const engage = (target: string) => browser.status('POST', '/v1/stops', JSON.stringify({ ...freeze, target }));
    assert.deepEqual([await engage('observer'), await engage('ghostlight')], [403, 200]);
    assert.match((await fleet.idunn('freeze', 'status', 'ghostlight')).out, /\/page:bo/);
    process.kill(daemon, 'SIGKILL');
    assert.equal(await browser.status('GET', '/v1/status'), 502);
    await fleet.daemon();
    const live = await browser.ask('GET', '/v1/live');
    assert.match(String((await once(live, 'data'))[0]), /idunn\.live\/v1/);
    const broken = assert.rejects(text(live));
    assert.match((await fleet.idunn('session', 'end', first.link.id)).out, /^ended ses-.*\/page:bo/);
    await broken;
    assert.equal(await browser.status('GET', '/v1/status'), 401);
    assert.deepEqual(await first.end(), [0, null]);

    const killed = await open();
    const tab = browserAt(killed.link.url);
    await tab.logIn();
    await killed.end('SIGKILL');
    const next = await open();
    assert.equal(new URL(next.link.url).origin, tab.origin);
    assert.equal(await tab.status('GET', '/v1/status'), 401);
    await next.end();
    assert.ok(!(await fleet.idunn('session', 'list')).out.includes(next.link.id));
  });

  await t.test('--host carries the page, and a restricted key gets no link', { skip: NO_SSHD }, async () => {
    const sshd = await startSshd(t);
    const ada = { ...sshd.identity('ada'), IDUNN_FLEET: fleet.directory };
    const pipeline = sshd.identity('github');
    copyFileSync(join(sshd.laptop, 'ada.pub'), sshd.authorizedKeys);
    const key = join(sshd.laptop, 'github.pub');
    await fleet.idunn('access', 'add', 'ghostlight', 'github', key, '--file', sshd.authorizedKeys);
    const denied = await sshd.start(pipeline, ['idunn', 'open', '--role', 'view']).ended;
    assert.deepEqual([denied.code, denied.out, denied.err.includes('access-denied')], [3, '', true]);
    const running = sshd.start(ada, ['idunn', 'open']);
    const said = await until(
      () => running.said(),
      (all) => all.includes('#link-'),
    );
    const browser = browserAt(said.split('\n')[0] ?? '');
    await browser.logIn();
    assert.deepEqual([await browser.status('GET', '/v1/status'), await browser.status('GET', '/v1/keys')], [200, 403]);
    running.child.kill();
    assert.equal((await running.ended).code, 0);
  });

  await t.test('[page] listens with TLS once its port is free, and again after a restart', async () => {
    const [cert, key] = [join(fleet.work, 'page.pem'), join(fleet.work, 'page.key')];
    const pair = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', key, '-out', cert];
    const subject = ['-subj', '/CN=page', '-addext', 'subjectAltName=IP:127.0.0.1'];
    execFileSync('openssl', ['req', '-x509', ...pair, ...subject], { stdio: 'ignore' });
    const holder = createServer().listen(0, '127.0.0.1').unref();
    await once(holder, 'listening');
    const { port } = holder.address() as AddressInfo;
    const table = `listen = { port = ${port} }\norigin = "https://127.0.0.1:${port}"`;
    appendFileSync(
      join(fleet.directory, 'fleet.toml'),
      `\n[page]\n${table}\ncert_file = "${cert}"\nkey_file = "${key}"\n`,
    );
    const blocked = await fleet.client.page();
    assert.deepEqual(blocked.ok && [blocked.value.origin, blocked.value.problem?.code], [null, 'page-listen-failed']);
    await once(holder.close(), 'close');
    const browser = browserAt((await fleet.idunn('open', '--print')).out.trim(), readFileSync(cert));
    assert.match(await browser.logIn(), /^__Host-.*; Secure$/);
    assert.deepEqual([await browser.status('GET', '/v1/status'), await browser.status('GET', '/metrics')], [200, 403]);
    const version = await fleet.client.version();
    const live = text(await browser.ask('GET', '/v1/live')).catch(() => '');
    process.kill(version.ok ? version.value.pid : assert.fail(), 'SIGTERM');
    await live;
    await fleet.daemon();
    const again = await until(
      () => browser.status('GET', '/v1/status').catch(() => 0),
      (code) => code !== 0,
    );
    assert.equal(again, 200);
  });
});
