import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ComposeModel } from '../model.ts';
import { proxyGuardWarnings } from './proxy-guards.ts';

const HASH = '$2y$05$abcdefghijklmnopqrstuv';
const [DEFINES, USES] = ['traefik.http.middlewares', 'traefik.http.routers.web.middlewares'];
const LOGIN = { [`${DEFINES}.gate.basicAuth.users`]: `admin:${HASH}`, [USES]: 'gate@docker' };

const warningsOf = (services: ComposeModel['services'], website = 'web') =>
  proxyGuardWarnings('shop', { services }, website).join('\n');
const guardsIn = (labels: Record<string, string>) => /\((.*)\)/.exec(warningsOf({ web: { labels } }))?.[1];

test('a warning names what protected the page and what to do, but no hash', () => {
  const warning = warningsOf({ web: { image: 'traefik/whoami', labels: LOGIN } });
  assert.match(warning, /^web relies on Traefik .*\(basicauth\).* idunn password set shop\./);
  assert.ok(!warning.includes('abcdef'));
  assert.match(warningsOf({ web: {}, admin: { deploy: { labels: LOGIN } } }), /^admin .* publish no port of admin/);
  assert.match(warningsOf({ web: { environment: { NETWORK_ACCESS: 'internal' } } }), /nginx-proxy .*NETWORK_ACCESS/);
});

test('only settings that may keep visitors out count', () => {
  const expected = [
    [{ [`${DEFINES}.office.ipwhitelist.sourcerange`]: '192.0.2.0/24' }, 'ipwhitelist'],
    [{ [USES]: 'redirect-to-https@file, authelia@docker,gzip' }, 'the middleware authelia@docker'],
    [
      { [USES]: 'all', [`${DEFINES}.all.chain.middlewares`]: 'all,sso', [`${DEFINES}.sso.forwardauth.address`]: 'x' },
      'forwardauth',
    ],
    [{ 'traefik.frontend.auth.basic.users': HASH }, 'frontend.auth'],
    [{ caddy: 'a.example', 'caddy.1_basic_auth.admin': HASH }, 'basic_auth'],
    [
      { 'caddy_0.@denied.not': 'remote_ip 10.0.0.0/8', 'caddy_0.import': 'authelia x' },
      'remote_ip, the snippet authelia',
    ],
    [{ [USES]: 'small', [`${DEFINES}.small.compress`]: 'true' }, undefined],
    [{ ...LOGIN, 'traefik.enable': 'false' }, undefined],
    [{ 'caddy.reverse_proxy': '{{upstreams 80}}' }, undefined],
  ] as const;
  for (const [labels, guards] of expected) assert.equal(guardsIn(labels), guards);
});

test('a middleware counts for the container that uses it', () => {
  const login = { labels: { [`${DEFINES}.sso.forwardauth.address`]: 'http://login' } };
  assert.match(warningsOf({ login, web: { labels: { [USES]: 'sso' } } }), /^web relies[^\n]*forwardauth[^\n]*$/);
});

test('a proxy in the project protects a container, unless the router leads straight to it', () => {
  const services = { proxy: { image: 'docker.io/library/traefik:v3' }, web: { labels: LOGIN } };
  assert.equal(warningsOf(services, 'proxy'), '');
  assert.match(warningsOf(services, 'web'), /^web relies/);
  assert.match(warningsOf({ ...services, proxy: { image: 'caddy' } }, 'proxy'), /^web relies/);
});
