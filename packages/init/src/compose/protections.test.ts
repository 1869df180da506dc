import assert from 'node:assert/strict';
import { test } from 'node:test';
import { factsOf, WISHES } from '../testing/declared.ts';
import type { Files } from '../testing/proposed.ts';
import { BUILT, compose, translated } from '../testing/translated.ts';
import { proposeAlone } from './alone.ts';

const LOCAL = ['127.0.0.1', '::1'];
const app = (...labels: string[]): string => `app: { image: a/b, expose: [80], labels: ${JSON.stringify(labels)} }`;
const uses = (names: string): string => `traefik.http.routers.app.middlewares=${names}`;
const allowed = async (files: Files): Promise<unknown> => (await translated(files)).services.shop.route.allow;

test('D5: an app that a proxy guards begins closed', async () => {
  const login = 'traefik.http.middlewares.gzip.basicauth.users=ada:hush';
  for (const labels of [[uses('gzip'), login], [uses('authelia@file')], ['caddy=a.org', 'caddy.basic_auth.ada=hush']]) {
    const { services, doubts, said } = await translated(compose(app(...labels)));
    assert.deepEqual(services.shop.route.allow, LOCAL);
    assert.match(doubts, /admits only this machine/);
    assert.doesNotMatch(said, /hush/);
  }
});

test('a redirect, or the login of Traefik’s own dashboard, closes nothing', async () => {
  const labels = '[traefik.http.routers.api.middlewares=auth, traefik.http.middlewares.auth.basicauth.users=a]';
  const files = compose(app(uses('redirect-to-https@file')), `proxy: { image: traefik, labels: ${labels} }`);
  assert.equal(await allowed(files), undefined);
});

test('the login of an entry point in Traefik’s own file closes an app that has a router', async () => {
  const proxy = 'proxy: { image: traefik, volumes: ["./traefik.yml:/etc/traefik/traefik.yml"] }';
  const files = compose(app(uses('redirect-to-https@file')), proxy);
  const using = (name: string) => `entryPoints:\n  web:\n    http:\n      middlewares: [${name}]\n`;
  assert.deepEqual(await allowed({ ...files, 'traefik.yml': using('authelia@docker') }), LOCAL);
  assert.equal(await allowed({ ...files, 'traefik.yml': using('redirect-to-https@file') }), undefined);
});

test('a Caddyfile closes the app if it has a login, or cannot be read', async () => {
  const files = compose(app(), 'proxy: { image: caddy, volumes: ["./Caddyfile:/etc/caddy/Caddyfile"] }');
  assert.equal(await allowed({ ...files, Caddyfile: 'a.org {\n# basic_auth\nreverse_proxy app:80\n}' }), undefined);
  assert.deepEqual(await allowed({ ...files, Caddyfile: 'a.org {\nbasic_auth {\nada x\n}\n}' }), LOCAL);
  assert.deepEqual(await allowed(files), LOCAL);
});

test('a folder with Caddy’s settings closes the app if it has a login, or cannot be read', async () => {
  const files = compose(app(), 'proxy: { image: caddy, volumes: ["./conf:/etc/caddy"] }');
  assert.equal(await allowed({ ...files, 'conf/Caddyfile': 'a.org {\nreverse_proxy app:80\n}' }), undefined);
  assert.deepEqual(await allowed({ ...files, 'conf/Caddyfile': 'a.org {\nbasic_auth {\nada x\n}\n}' }), LOCAL);
  assert.deepEqual(await allowed(files), LOCAL);
});

test('the scripts that a proxy serves close nothing', async () => {
  const files = compose(app(), 'proxy: { image: caddy, volumes: ["./public:/srv"] }');
  assert.equal(await allowed({ ...files, 'public/menu.js': 'use(plugin);' }), undefined);
});

test('the dashboard’s proposal of the app alone is closed too', async () => {
  const files = compose(`web: { build: ., labels: ["${uses('sso@file')}"] }`, 'other: { image: a/c, expose: [81] }');
  const answer = proposeAlone(await factsOf({ ...BUILT, ...files }), WISHES);
  assert.partialDeepStrictEqual(answer, { value: { wiring: { isClosed: true } } });
});
