import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBinding } from '../binding/parse.ts';
import * as documents from '../testing/documents.ts';
import { compilePlan } from './compile.ts';
import { withdrawnGrants } from './withdrawn-grants.ts';

const { binding, change, docsExample, faultLines, fleetOf, hostFacts, refusalOf, valueOf } = documents;

const LINK = '[link."My_cache.1"]\nservice = "cache"\nport = 6379\n';
const ROUTE = 'route = { protocol = "tcp", listen = { port = 7000 } }\n';
const GRANT = 'credential = [{ capability = "My_cache.1", secret = "password", targets = ["ghostlight"] }]\n';

const provider = (more = ROUTE) =>
  binding(`schema = "idunn.binding/v1"
target = "cache"
source = { origin = "/srv/db.git", ref = "refs/heads/main", minimum_revision = "${'1'.repeat(40)}" }
endpoint = {}
${more}`);

const app = (link = LINK, value = '{dependency-host:My_cache.1}:{dependency-port:My_cache.1}') =>
  binding(`${change(docsExample('binding'), 'LOG_LEVEL = "info"', `LOG_LEVEL = "${value}"`)}\n${link}`);

function compile(own = app(), others = [provider()], text = docsExample('recipe')) {
  const recipe = documents.recipe(text);
  const [fleet, facts] = [fleetOf(own, ...others), documents.factsFor(recipe)];
  return compilePlan({ fleet, machine: 'local', binding: own, recipe, facts, hostFacts: hostFacts() });
}

test('a link needs no line in a recipe, and its slots give the route of a service that never ran', () => {
  const { graph, launch } = valueOf(compile());
  const address = { host: '127.0.0.1', port: 7_000 };
  assert.deepEqual(graph?.dependencies, [
    { kind: 'bootstrap', capability: 'My_cache.1', schema: 'link', provider: 'cache', address, link: { port: 6_379 } },
  ]);
  assert.deepEqual(launch.environment['LOG_LEVEL'], { literal: '127.0.0.1:7000' });
});

test('in a container the slots give the name and port, which must not be its own', () => {
  const text = `schema = "idunn.recipe/v1"
target = "ghostlight"
health = { kind = "http", path = "/" }
state = { schema = "notes/1", store = [{ id = "data", kind = "files", path = "data" }] }
[service]
image = "example.org/notes@sha256:${'1'.repeat(64)}"
port = 3000
required_environment = ["LOG_LEVEL"]
protocol = "http"
routed = true`;
  const inContainer = (link: string) => {
    const own = app(link).document.text.replace(/^\[workload\]\n(?:[^[\n].*\n)*/m, '');
    return compile(binding(`${own}\n[workload]\ndriver = "container"`), [provider()], text);
  };
  assert.deepEqual(valueOf(inContainer(LINK)).launch.environment['LOG_LEVEL'], { literal: 'My_cache.1:6379' });
  const same = LINK.replace('6379', '3000');
  assert.match(refusalOf(inContainer(same)).remedy, /Set port = 13000/);
  assert.ok(inContainer(same.replace('"cache"', '"ghostlight"')).ok);
});

test('a link with wait = false, or to the service itself, is not awaited', () => {
  for (const link of [`${LINK}wait = false`, LINK.replace('"cache"', '"ghostlight"')]) {
    assert.equal(valueOf(compile(app(link))).graph?.dependencies[0]?.kind, 'optional');
  }
});

test('I11: only the provider’s binding gives a link its secret, or lets another tenant in', () => {
  const own = app(LINK, '{dependency-secret:My_cache.1}');
  assert.match(faultLines(compile(own)).join(), /needs a \[\[credential]]/);
  assert.equal(valueOf(compile(own, [provider(ROUTE + GRANT)])).launch.secrets.at(-1)?.name, 'cache.password');
  assert.match(faultLines(compile(app(), [provider(`${ROUTE}tenant = "acme"`)])).join(), /another tenant/);
  assert.ok(compile(app(), [provider(`${ROUTE}${GRANT}tenant = "acme"`)]).ok);
});

test('a link to nothing is refused, and so is a rollback to a link that was taken out', () => {
  assert.match(faultLines(compile(app(), [])).join(), /no valid binding for cache/);
  assert.match(refusalOf(compile(app(), [provider('')])).remedy, /a \[route] in the binding of cache/);
  const withdrawn = (now: ReturnType<typeof app>) =>
    withdrawnGrants(valueOf(compile()), fleetOf(now, provider()), now, hostFacts()).map(({ field }) => field);
  assert.deepEqual([withdrawn(app()), withdrawn(app('', 'info'))], [[], ['link']]);
});

test('a name that a resolver would take for something else is refused', () => {
  const parses = (...names: string[]) =>
    parseBinding(docsExample('binding') + names.map((name) => LINK.replace('My_cache.1', name)).join(''), 'b').ok;
  assert.deepEqual(
    [parses('db'), parses('localhost'), parses('10.1'), parses('db', 'DB')],
    [true, false, false, false],
  );
});
