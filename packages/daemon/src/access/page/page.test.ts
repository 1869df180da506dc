import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { KEY_HEADER, PAGE_RELAY, type Sessions } from '@idunn/client';
import { ok } from '@idunn/kernel';
import * as schemas from '@idunn/schemas';
import { LOGIN } from '@idunn/schemas/calls';
import type { LookOpening, Looks } from '../../deploy/look/looks.ts';
import { type BrowserHeaders, codeOf, daemon, memoryStore, ORIGIN, PORT } from '../../testing/page-daemon.ts';
import { shapeOf } from '../api/serve.ts';
import { cookieLine } from './browser.ts';
import { FAILURES_LIMIT, FAILURES_WINDOW_MS, OPEN_REQUESTS_LIMIT } from './gate.ts';
import { LINK_LIFETIME_MS, SESSIONS_LIMIT } from './sessions.ts';

test('a link logs one browser in, once, at its own origin, for ten minutes', async (t) => {
  const { askLink, link, spend, code, time } = daemon(t);
  const { url } = schemas.pageLink.parse((await askLink({ target: 'ghostlight' })).json());
  assert.match(url, /^http:\/\/127\.0\.0\.1:17000\/services\/ghostlight#link-[\da-f]{32}$/);
  const secret = new URL(url).hash.slice(1);
  assert.equal(await code('POST /v1/session', {}, { secret }, { port: PORT + 1 }), 'login-link-invalid');
  const both = await Promise.all([spend(secret), spend(secret)]);
  assert.deepEqual(both.map(codeOf).toSorted(), ['answered', 'login-link-invalid']);
  const won = both.find(({ statusCode }) => statusCode === 200);
  assert.deepEqual(schemas.login.parse(won?.json()).session.roles, ['operate']);
  assert.match(String(won?.headers['set-cookie']), /^idunn-session-17000=.*Max-Age=43200; HttpOnly; SameSite=Strict$/);
  assert.match(cookieLine('https://idunn.example.org', 'x', 1_000), /^__Host-idunn-session=x; Path=\/;.*; Secure$/);
  const [early, late] = [await link(), await link()];
  time.pass(LINK_LIFETIME_MS - 1);
  assert.equal(codeOf(await spend(early)), 'answered');
  time.pass(1);
  assert.equal(codeOf(await spend(late)), 'login-link-invalid');
});

test('a request needs the cookie and the key of one session, at its origin', async (t) => {
  const { logIn, link, code } = daemon(t);
  const [ada, bo] = [await logIn('operate'), await logIn('view')];
  const unspent = await link();
  assert.equal(await code('GET /v1/status', ada), 'answered');
  assert.equal(await code('GET /v1/status', { ...ada, cookie: `idunn-session-17000=x; ${ada.cookie}` }), 'answered');
  for (const lacking of [
    {},
    { cookie: ada.cookie },
    { ...ada, cookie: undefined },
    { ...bo, cookie: ada.cookie },
    { cookie: ada.cookie, 'idunn-session-key': ada.cookie.split('=')[1] },
    { cookie: `idunn-session-17000=${unspent}`, 'idunn-session-key': unspent },
  ]) {
    assert.equal(await code('GET /v1/status', lacking), 'login-needed', JSON.stringify(lacking));
  }
  const moved = { ...ada, cookie: ada.cookie.replace('17000=', '17001=') };
  assert.equal(await code('GET /v1/status', moved, undefined, { port: PORT + 1 }), 'login-needed');
});

test('the gate answers its own routes as OpenAPI describes them', async (t) => {
  const { logIn, link, browser } = daemon(t);
  for (const { route, body, answer } of Object.values(LOGIN).filter(
    (one) => !/^(?:passkey|challenge)/.test(one.body ?? '') && !one.route.startsWith('POST /v1/session/sso'),
  )) {
    const answered = await browser(route, await logIn('view'), body === null ? undefined : { secret: await link() });
    shapeOf(answer).parse(answered.json());
    assert.equal(answered.statusCode, 200, route);
  }
});

test('a relay carries only the link and session that it names', async (t) => {
  const { logIn, link, spend, code, sessions } = daemon(t);
  const earlier = await logIn('operate');
  const [{ id } = assert.fail()] = await sessions();
  const by = (only: string, url: string) => ({ [PAGE_RELAY.header]: `${PORT}/${only} ${url}` });
  assert.equal(await code('GET /v1/status', { ...earlier, ...by('ses-next', '/v1/status') }), 'login-needed');
  assert.equal(codeOf(await spend(await link(), by(id, '/v1/session'))), 'login-link-invalid');
  assert.equal(await code('GET /v1/status', { ...earlier, ...by(id, '/v1/status') }), 'answered');
});

test('Host, Origin and Sec-Fetch-Site must be the page’s', async (t) => {
  const { logIn, link, spend, code, command, engine } = daemon(t);
  const ada = await logIn('operate');
  const secret = await link();
  const down = command({ kind: 'down', target: 'ghostlight' });
  for (const foreign of [
    { host: 'rebound.test:17000' },
    { host: '127.0.0.1:17001' },
    { origin: 'http://127.0.0.1:17001' },
    { origin: 'null' },
    { 'sec-fetch-site': 'same-site' },
  ]) {
    assert.equal(await code('GET /v1/status', { ...ada, ...foreign }), 'page-origin-refused');
    assert.equal(await code('POST /v1/commands', { ...ada, ...foreign }, down), 'page-origin-refused');
    assert.equal(codeOf(await spend(secret, foreign)), 'page-origin-refused');
  }
  assert.equal(await code('POST /v1/commands', { ...ada, origin: undefined }, down), 'page-origin-refused');
  assert.equal(await code('GET /', { host: 'rebound.test:17000' }), 'page-origin-refused');
  assert.deepEqual(engine.submitted, []);
  const own = { origin: ORIGIN, 'sec-fetch-site': 'same-origin' };
  assert.equal(await code('POST /v1/commands', { ...ada, ...own }, down), 'answered');
  assert.equal(codeOf(await spend(secret, own)), 'answered');
  assert.equal(await code('GET /', { 'sec-fetch-site': 'cross-site' }), 'answered');
});

test('a restricted key, an unknown target and a full book get no link', async (t) => {
  const { askLink, time, records } = daemon(t);
  assert.equal(codeOf(await askLink({ roles: ['view'] }, { [KEY_HEADER]: 'github' })), 'access-denied');
  assert.equal(codeOf(await askLink({ roles: ['steward:nope'] })), 'target-unknown');
  assert.equal(codeOf(await askLink({ person: 'bo/key:x' })), 'request-invalid');
  for (let made = 0; made < SESSIONS_LIMIT; made++) assert.equal(codeOf(await askLink()), 'answered');
  assert.equal(codeOf(await askLink()), 'session-limit');
  time.pass(LINK_LIFETIME_MS);
  assert.equal(codeOf(await askLink()), 'answered');
  assert.equal(records.size, 1);
});

test('failures are throttled, and what is valid passes meanwhile', async (t) => {
  const { logIn, link, spend, code, time } = daemon(t);
  const ada = await logIn('view');
  for (let tried = 0; tried < FAILURES_LIMIT; tried++) assert.equal((await spend('link-0')).statusCode, 401);
  const throttled = await spend('link-0');
  assert.deepEqual([throttled.statusCode, throttled.headers['retry-after']], [429, '60']);
  assert.equal(await code('GET /v1/status', { ...ada, cookie: '' }), 'login-throttled');
  assert.equal(await code('GET /v1/status', ada), 'answered');
  assert.equal(codeOf(await spend(await link())), 'answered');
  time.pass(FAILURES_WINDOW_MS);
  assert.equal((await spend('link-0')).statusCode, 401);
});

test('sessions outlive the daemon as digests, and their course is in the history', async (t) => {
  const first = daemon(t);
  const secret = await first.link();
  const bo = await first.logIn('view', { person: 'bo' });
  const written = JSON.stringify([[...first.records.values()], first.history]);
  for (const one of [secret, bo.cookie, bo['idunn-session-key']]) assert.ok(!written.includes(one.slice(-32)));
  const { code, logIn, history, time } = daemon(t, first);
  assert.equal(await code('GET /v1/session', bo), 'answered');
  time.pass(LINK_LIFETIME_MS);
  const next = await logIn('operate', {}, bo);
  assert.equal(await code('GET /v1/session', bo), 'login-needed');
  assert.equal(await code('POST /v1/session/end', next), 'answered');
  assert.equal(await code('GET /v1/session', next), 'login-needed');
  assert.deepEqual(history.map(({ kind, actor }) => `${kind} ${actor}`).slice(1), [
    'link.made login:ada',
    'session.opened login:ada/page:bo',
    'link.expired idunn',
    'link.made login:ada',
    'session.opened login:ada/page',
    'session.ended login:ada/page',
    'session.ended login:ada/page',
  ]);
});

test('a stream ends when its session is ended or expires, and no other does', async (t) => {
  const { logIn, browser, code, operator, sessions, time } = daemon(t);
  const ada = await logIn('view');
  const [{ id } = assert.fail()] = await sessions();
  const bo = await logIn('view', { lifetimeMs: 60_000 });
  const follow = async (as: BrowserHeaders) =>
    (await browser('GET /v1/events', as, undefined, { stream: true })).stream();
  const [ofAda, ofBo] = [await follow(ada), await follow(bo)];
  const ended = (stream: typeof ofAda) => finished(stream.resume()).catch(() => undefined);
  const [adaEnded, boEnded] = [ended(ofAda), ended(ofBo)];
  assert.equal((await operator('/v1/page/sessions/end', { id })).json<Sessions>().sessions.length, 1);
  await adaEnded;
  assert.equal(codeOf(await operator('/v1/page/sessions/end', { id })), 'session-unknown');
  time.pass(59_999);
  assert.deepEqual([await code('GET /v1/status', ada), await code('GET /v1/status', bo)], ['login-needed', 'answered']);
  assert.ok(!ofBo.destroyed);
  for (let open = 1; open < OPEN_REQUESTS_LIMIT; open++) void ended(await follow(bo));
  assert.equal(await code('GET /v1/status', bo), 'session-limit');
  time.pass(1);
  await boEnded;
  assert.equal(await code('GET /v1/status', bo), 'login-needed');
  assert.deepEqual(await sessions(), []);
});

test('a look learns which session has opened it, and when that ends', async (t) => {
  const told: unknown[] = [];
  const looks = {
    async open(_target: string, { session }: LookOpening) {
      told.push(session?.id);
      return ok({ address: { schema: 'idunn.look/v1' } });
    },
    endOpenedBy: (session: string) => void told.push(session),
  } as unknown as Looks;
  const { logIn, browser, sessions } = daemon(t, memoryStore(), { looks });
  const ada = await logIn('operate');
  const [{ id } = assert.fail()] = await sessions();
  await browser('POST /v1/targets/ghostlight/look', ada, { origin: ORIGIN });
  await browser('POST /v1/session/end', ada, {});
  assert.deepEqual(told, [id, id]);
});

test('the page’s files, and only those, are served with its policy', async (t) => {
  const { browser, code, logIn, site } = daemon(t);
  const deep = await browser('GET /services/ghostlight?tab=log');
  assert.deepEqual([deep.body, deep.headers['cache-control']], ['the page', 'no-store']);
  const packed = await browser('GET /assets/main-abc.js', { 'accept-encoding': 'gzip, br' });
  assert.equal(gunzipSync(packed.rawPayload).toString(), 'the script');
  assert.match(String(packed.headers['cache-control']), /immutable/);
  assert.equal((await browser('GET /assets/main-abc.js', { 'accept-encoding': 'gzip;q=0' })).body, 'the script');
  for (const path of ['/assets/old.js', '/assets/../../beside.js', '/assets/..%2f..%2fbeside.js']) {
    assert.equal((await browser(`GET ${path}`)).statusCode, 404, path);
  }
  assert.equal((await browser('GET /../beside.js')).body, 'the page');
  for (const { headers } of [deep, packed, await browser('GET /v1/status', await logIn('view'))]) {
    assert.match(String(headers['content-security-policy']), /script-src 'self';.*frame-ancestors 'none'/);
    assert.deepEqual([headers['x-content-type-options'], headers['referrer-policy']], ['nosniff', 'no-referrer']);
  }
  rmSync(join(site, 'index.html'));
  assert.equal(await code('GET /'), 'page-not-built');
});
