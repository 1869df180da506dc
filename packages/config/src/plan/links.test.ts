import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBinding } from '../binding/parse.ts';
import type { RegionSettings } from '../fleet/region.ts';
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
  const [fleet, facts] = [{ ...fleetOf(own, ...others), region: {} as RegionSettings }, documents.factsFor(recipe)];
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

const IMAGE = `schema = "idunn.recipe/v1"
target = "ghostlight"
health = { kind = "http", path = "/" }
state = { schema = "notes/1", store = [{ id = "data", kind = "files", path = "data" }] }
[service]
image = "example.org/notes@sha256:${'1'.repeat(64)}"
port = 3000
required_environment = ["LOG_LEVEL"]
protocol = "http"
routed = true`;

const contained = ({ document }: ReturnType<typeof app>, more = '') =>
  binding(`${document.text.replace(/^\[workload\]\n(?:[^[\n].*\n)*/m, '')}\n[workload]\ndriver = "container"\n${more}`);

test('a dependency becomes a link only where its address led nowhere', () => {
  const linksFor = (value: string, { network = 'bridge', recipe = IMAGE, edit = (text: string) => text } = {}) => {
    const own = binding(edit(`uses = ["cache"]\n${app('', value).document.text}`));
    const text = `${recipe}\n[[dependency]]\nkind = "required"\ncapability = "cache"\nschema = "cache/1"`;
    const others = [provider(`${ROUTE}capabilities = ["cache"]`)];
    return valueOf(compile(contained(own, `network = "${network}"`), others, text)).launch.links?.length ?? 0;
  };
  const address = '{dependency-host:cache}:{dependency-port:cache}';
  assert.equal(linksFor(address), 1);
  assert.equal(linksFor('host.containers.internal:{dependency-port:cache}'), 0);
  assert.equal(linksFor(address, { network: 'none' }), 0);
  assert.equal(linksFor(address, { network: 'host', recipe: IMAGE.replace('port = 3000', '') }), 0);
  const recipe = IMAGE.replace('kind = "files", path = "data"', 'kind = "postgres"').replace(
    '"LOG_LEVEL"',
    '$&, "URL"',
  );
  const edit = (text: string) =>
    change(
      change(text, '[state]\n', '[state]\npostgres = { secret = "db" }\n'),
      'LOG_LEVEL =',
      'URL = "{state-url:data}"\nLOG_LEVEL =',
    );
  assert.equal(linksFor(address, { recipe, edit }), 0);
});

test('I11: a recipe’s image gets only the binding’s login, and only while the binding has it', () => {
  const [plain, login] = [
    contained(app('', 'info')),
    '[registry]\nhost = "example.org"\nuser = "bob"\ntoken.secret = "t"',
  ];
  assert.equal('login' in valueOf(compile(plain, [], IMAGE)).launch.program, false);
  const withLogin = (text: string) => contained(app('', 'info'), text);
  const plan = valueOf(compile(withLogin(login), [], IMAGE));
  const withdrawn = (now: typeof plain) =>
    withdrawnGrants(plan, fleetOf(now), now, hostFacts()).map(({ field }) => field);
  assert.deepEqual([login, login.replace('.org', '.net')].map(withLogin).map(withdrawn), [[], ['registry']]);
});

test('I11: a rollback does not bring back a link to what is now another tenant’s', () => {
  const fleet = fleetOf(app(), provider(`${ROUTE}tenant = "acme"`));
  assert.equal(withdrawnGrants(valueOf(compile()), fleet, app(), hostFacts())[0]?.field, 'link');
});

test('in a container the slots give the name and port, which must not be its own', () => {
  const inContainer = (link: string) => compile(contained(app(link)), [provider()], IMAGE);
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

test('a link needs both services in the region, or neither', () => {
  const [regional, moving] = [app(`${LINK}[region]`), provider(`${ROUTE}[region]`)];
  assert.ok(compile(regional, [moving]).ok);
  assert.match(refusalOf(compile(regional, [provider()])).remedy, /Give both bindings \[region]/);
  assert.match(refusalOf(compile(regional, [provider('[region]')])).remedy, /Add a \[route]/);
  assert.match(refusalOf(compile(app(), [moving])).remedy, /call it by its domain/);
});

test('a name that a resolver would take for something else is refused', () => {
  const parses = (...names: string[]) =>
    parseBinding(docsExample('binding') + names.map((name) => LINK.replace('My_cache.1', name)).join(''), 'b').ok;
  assert.deepEqual(
    [parses('db'), parses('localhost'), parses('10.1'), parses('db', 'DB')],
    [true, false, false, false],
  );
});
