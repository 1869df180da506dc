import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RouteContract, RouteWebsite } from '@idunn/config';
import { openWayWarnings } from './open-ways.ts';

const ADDRESS = { listen: { host: '0.0.0.0', port: 443 }, names: ['example.org'], tls: null, redirect: null };

/** An open first website, and a protected one at /admin. Both lead to app:80, unless `service` is another. */
function warnings(first: Partial<RouteContract>, admin: Partial<RouteWebsite>, service = 'app'): readonly string[] {
  const websites = [{ name: 'admin', ...ADDRESS, prefixes: ['/admin'], allow: ['10.0.0.0/8'], ...admin }];
  const project = { website: { service: 'app', port: 80 }, websites: { admin: { service, port: 80 } } };
  return openWayWarnings({ ...ADDRESS, websites, ...first } as RouteContract, project);
}

test('a protected path is safe beside an open website that cannot reach it', () => {
  const twins = { names: ['example.org', 'www.example.org'], nameRedirects: { 'www.example.org': 'example.org' } };
  assert.deepEqual(warnings({}, {}), []);
  assert.deepEqual(warnings(twins, {}), []);
  assert.deepEqual(warnings({ names: ['hooks.example.org'], prefixes: ['/hooks'] }, {}), []);
  assert.deepEqual(warnings({ names: [] }, {}, 'adminer'), []);
});

test('another name, another port or a stripped prefix leads past the protection', () => {
  const cases: readonly [Partial<RouteContract>, Partial<RouteWebsite>][] = [
    [{ names: ['example.org', 'www.example.org'] }, {}],
    [{ names: [] }, {}],
    [{ listen: { host: '0.0.0.0', port: 8443 } }, {}],
    [{ prefixes: ['/public'], stripPrefix: true }, {}],
    [{}, { stripPrefix: true }],
  ];
  for (const [first, admin] of cases)
    assert.match(warnings(first, admin).join(), /website admin, because the first website is open .* app:80/);
});
