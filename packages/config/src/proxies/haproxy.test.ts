import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBinding } from '../binding/parse.ts';
import { haproxyOf } from '../fleet/haproxy.ts';
import { parseFleet } from '../fleet/parse.ts';
import { docsExample, faultLines, valueOf } from '../testing/documents.ts';

const bound = (route: string): string =>
  `${docsExample('binding').replace(/^\[route\]\n(?:.+\n)+/m, '')}\n[route]\ndriver = "haproxy"\n${route}\n`;
const LISTEN = 'listen = { port = 8080 }\n';

test('what HAProxy cannot honour is refused by its name', () => {
  for (const [field, route] of Object.entries({
    'route.configuration': `${LISTEN}configuration = "/a.cfg"`,
    'route.listen.host': 'listen = { host = "a ssl", port = 8080 }',
    'route.tls.acme': `${LISTEN}names = ["a.example.org"]\ntls = { acme = true }`,
    'route.sticky': `${LISTEN}sticky = true`,
    'route.hold_bytes': `${LISTEN}hold_bytes = 100`,
    'route.limits.body_bytes': `${LISTEN}limits = { body_bytes = 100 }`,
    'route.proxy_protocol': `${LISTEN}protocol = "tcp"\nproxy_protocol = true\n[region]`,
  })) {
    const lines = faultLines(parseBinding(bound(route), 'b.toml'));
    assert.deepEqual(
      lines.flatMap((line) => /route-driver-unable (\S+):/.exec(line)?.[1] ?? []),
      [field],
    );
  }
});

test('a place in fleet.toml cannot end its quotes', () => {
  const parse = (path: string) =>
    parseFleet(`schema = "idunn.fleet/v1"\nid = "a"\n[haproxy]\ndirectory = "${path}"`, 'f');
  assert.deepEqual(haproxyOf(valueOf(parse('/my files')).fleet), { ...haproxyOf({}), directory: '/my files' });
  assert.match(faultLines(parse("/a' b")).join(), /haproxy\.directory/);
});
