import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBinding } from '../binding/parse.ts';
import { parseFleet } from '../fleet/parse.ts';
import { compilePlan } from '../plan/compile.ts';
import * as example from '../testing/documents.ts';

const { binding, change, docsExample, faultLines, valueOf } = example;
const bound = (route: string): string =>
  `${docsExample('binding').replace(/^\[route\]\n(?:.+\n)+/m, '')}\n[route]\n${route}\n`;
const HTTP = 'driver = "nginx"\nlisten = { port = 8080 }\n';
const TCP = 'driver = "nginx-stream"\nprotocol = "tcp"\nlisten = { port = 8080 }\n';
const PAIR = 'certificate = "/a.pem", key = "/a.key"';

function planOf(recipeText: string) {
  const [recipe, document] = [example.recipe(recipeText), binding(bound(HTTP))];
  const facts = { facts: example.factsFor(recipe), hostFacts: example.hostFacts() };
  return compilePlan({ fleet: example.fleetOf(document), machine: 'local', binding: document, recipe, ...facts });
}

test('what nginx cannot honour is refused by its name', () => {
  for (const [field, route] of Object.entries({
    'route.configuration': `${HTTP}configuration = "/a.conf"`,
    'route.listen.host': 'driver = "nginx"\nlisten = { host = "a; return 200", port = 8080 }',
    'route.tls': `${TCP}tls = { ${PAIR} }`,
    'route.tls.acme': `${HTTP}names = ["a.example.org"]\ntls = { acme = true }`,
    'route.tls.more': `${HTTP}tls = { ${PAIR}, more = [{ ${PAIR} }] }`,
    'route.tls.key': `${HTTP}tls = { certificate = "/a b.pem", key = "/$host.key" }`,
    'route.proxy_protocol': `${TCP}proxy_protocol = true`,
    'route.hold_ms': `${TCP}hold_ms = 100`,
    'route.limits.first_byte_ms': `${HTTP}limits = { first_byte_ms = 100 }`,
    'route.limits.connections': `${HTTP}limits = { connections = 1 }`,
  })) {
    const unable = faultLines(parseBinding(bound(route), 'b.toml')).map((line) =>
      /route-driver-unable (\S+):/.exec(line),
    );
    assert.deepEqual(
      unable.flatMap((match) => match?.[1] ?? []),
      [field],
    );
  }
});

test('what cannot overlap needs more than one port behind a proxy', () => {
  const faults = (last: number): string => {
    const alone = bound(HTTP).replace(/^\[rollout\]\n(?:.+\n)+/m, '');
    const text = `${change(alone, '21_009', String(last))}[rollout]\nstrategy = "stop-then-start"\nreason = "a lock"\n`;
    const parsed = parseBinding(text, 'b.toml');
    return parsed.ok ? '' : faultLines(parsed).join();
  };
  assert.match(faults(21_000), /route-driver-unable endpoint\.to_port/);
  assert.equal(faults(21_001), '');
});

test('a service needs a port', () => {
  const recipe = change(docsExample('recipe'), '"--port", { slot = "endpoint-port" }, ', '');
  assert.deepEqual(valueOf(planOf(recipe)).route?.proxy, { driver: 'nginx' });
  assert.match(
    faultLines(planOf(change(recipe, 'routed = true', 'routed = true\nsocket = true'))).join(),
    /needs a port/,
  );
});

test('a place in fleet.toml cannot end its quotes', () => {
  const parse = (links: string) => parseFleet(`schema = "idunn.fleet/v1"\nid = "a"\n[nginx]\nlinks = '${links}'`, 'f');
  assert.partialDeepStrictEqual(valueOf(parse('/my links')).fleet.nginx, { links: '/my links', status_port: 981 });
  assert.match(faultLines(parse('/a"; b')).join(), /nginx\.links/);
});
