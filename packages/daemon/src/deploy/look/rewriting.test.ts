import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RouteContract } from '@idunn/config';
import { copyAddresses } from './addresses.ts';
import { requestHeaders, responseHeaders } from './headers.ts';
import { withMark } from './mark.ts';
import { appPolicies, copyPolicy } from './policy.ts';
import { destinationOf, liveSitesOf } from './sites.ts';

const https = { listen: { host: '0.0.0.0', port: 443 }, tls: { acme: true }, redirect: null };
const route = {
  ...https,
  names: ['shop.example', 'www.shop.example'],
  nameRedirects: { 'www.shop.example': 'shop.example' },
  websites: [
    { ...https, name: 'api', names: ['shop.example'], prefixes: ['/api'], stripPrefix: true },
    { ...https, name: 'admin', names: ['admin.shop.example'], prefixes: ['/panel'] },
  ],
} as unknown as RouteContract;
const sites = liveSitesOf(route, () => undefined);
const [shop = assert.fail(), admin = assert.fail()] = sites;
const [COPY, ADMIN] = ['http://a.localhost:17000', 'http://b.localhost:17000'];
const addresses = copyAddresses(sites, [COPY, ADMIN]);
const exchange = { site: shop, addresses, origin: COPY, cookieDomain: null };

test('a live address is replaced in the spelling that the app chose', () => {
  const cases = {
    'https://shop.example/a': `${COPY}/a`,
    'HTTP://WWW.shop.example:443"': `${COPY}"`,
    'see https://admin.shop.example.': `see ${ADMIN}.`,
    'wss://shop.example/socket': 'ws://a.localhost:17000/socket',
    'src="//shop.example/a.js"': 'src="//a.localhost:17000/a.js"',
    [String.raw`"https:\/\/shop.example\/a"`]: String.raw`"http:\/\/a.localhost:17000\/a"`,
    '?next=https%3A%2F%2Fshop.example%2Fa': '?next=http%3A%2F%2Fa.localhost%3A17000%2Fa',
  };
  for (const [live, copy] of Object.entries(cases)) assert.equal(addresses.toCopy(live), copy);
  assert.equal(addresses.toLive('/?to=http%3A%2F%2Fa.localhost%3A17000%2Fa'), '/?to=https%3A%2F%2Fshop.example%2Fa');
});

test('another host, another port and a mail address stay as they are', () => {
  const others = 'https://shop.example.org https://shop.examples https://shop.example:8443/ ada@shop.example';
  assert.equal(addresses.toCopy(others), others);
});

test('a path reaches the website that the router would choose', () => {
  assert.deepEqual(destinationOf(shop, '/api?a=1'), { website: 'api', url: '/?a=1', strippedPrefix: '/api' });
  assert.deepEqual(destinationOf(shop, '/apiary'), { website: undefined, url: '/apiary', strippedPrefix: null });
  assert.equal(destinationOf(admin, '/other'), null);
});

test('a route without names is known by the host that its visitors use', () => {
  const originAt = (host: string, visited?: string) =>
    liveSitesOf({ names: [], tls: null, listen: { host, port: 3000 } } as unknown as RouteContract, () => visited)[0]
      ?.origin;
  assert.equal(originAt('0.0.0.0'), 'http://localhost:3000');
  assert.equal(originAt('0.0.0.0', '203.0.113.7'), 'http://203.0.113.7:3000');
  assert.equal(originAt('127.0.0.1', 'git.example'), 'https://git.example');
});

test('the app sees its live address, and none of Idunn’s cookies', () => {
  const asked = { origin: COPY, referer: `${ADMIN}/a`, cookie: '__Host-idunn-look=1; user=2; idunn-session-1=3' };
  const destination = destinationOf(shop, '/') ?? assert.fail();
  const sent = requestHeaders({ ...asked, 'x-forwarded-for': '127.0.0.1' }, exchange, destination);
  assert.deepEqual(
    ['host', 'origin', 'referer', 'cookie', 'x-forwarded-proto', 'x-forwarded-for'].map((name) => sent[name]),
    ['shop.example', 'https://shop.example', 'https://admin.shop.example/a', 'user=2', 'https', '192.0.2.1'],
  );
});

test('a response sets nothing beyond the copy', () => {
  const cookies = ['a=1; Domain=.shop.example; Secure; SameSite=None', '__Host-b=2; Secure', 'idunn-session=3'];
  const answer = { 'set-cookie': cookies, 'clear-site-data': '"cookies"', location: 'https://shop.example/home' };
  assert.deepEqual(responseHeaders(answer, exchange), {
    location: `${COPY}/home`,
    'set-cookie': ['a=1', '__Host-b=2; Secure'],
    'x-robots-tag': 'noindex',
  });
});

test('a CDN may supply a page’s scripts, and gets no request or form from it', () => {
  const policy = copyPolicy(
    [COPY],
    '<script defer src="https://cdn.example/a.js"></script><a href="https://x.example/">',
  );
  const allowing = (host: string) => policy.split('; ').flatMap((one) => (one.includes(host) ? one.split(' ', 1) : []));
  assert.deepEqual([allowing('cdn.example'), allowing('x.example')], [['script-src', 'style-src'], []]);
});

test('the app’s own policy stays, and allows the mark', () => {
  assert.deepEqual(appPolicies("default-src 'none'; img-src https:; upgrade-insecure-requests", [COPY]), [
    `default-src ${COPY}/.idunn-look/; img-src https: ${COPY} ws://a.localhost:17000`,
  ]);
});

test('every document gets the mark, and a fragment does not', () => {
  assert.match(withMark('<!doctype html><head lang="en"><title>', { isDocument: false }), /<head lang="en"><link id=/);
  assert.match(withMark('Hello', { isDocument: true }), /^<link id="idunn-look".*Hello$/);
  assert.equal(withMark('<header>1</header>', { isDocument: false }), '<header>1</header>');
});
