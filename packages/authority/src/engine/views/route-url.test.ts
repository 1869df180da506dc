import assert from 'node:assert/strict';
import { test } from 'node:test';
import { urlOf } from './route-url.ts';

test('a route’s URL has its name, its scheme, its prefix, and a port unless that is the usual one', () => {
  const plain = { listen: { host: '127.0.0.1', port: 8100 }, names: [], protocol: 'http', tls: null } as const;
  const secure = { ...plain, listen: { host: '0.0.0.0', port: 443 }, tls: { certificates: [] } };
  assert.equal(urlOf(plain), 'http://127.0.0.1:8100');
  assert.equal(urlOf({ ...plain, listen: { host: '::1', port: 80 }, prefixes: ['/api'] }), 'http://[::1]/api');
  assert.equal(urlOf({ ...secure, names: ['*.example.org', 'example.org'] }), 'https://example.org');
  assert.equal(urlOf({ ...secure, protocol: 'tcp' }), 'tcp://0.0.0.0:443');
});

test('in a cluster, only the Service’s own address has the Service’s port', () => {
  const route = { listen: { host: 'web.shop.svc', port: 8100 }, names: [], protocol: 'http', tls: null } as const;
  assert.equal(urlOf(route, true), 'http://web.shop.svc:8100');
  assert.equal(urlOf({ ...route, names: ['example.org'] }, true), 'http://example.org');
  assert.equal(urlOf({ ...route, names: ['example.org'] }), 'http://example.org:8100');
});
