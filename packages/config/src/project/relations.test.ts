import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import { type BindingDocument, parseBinding } from '../binding/parse.ts';
import { withdrawnGrants } from '../plan/withdrawn-grants.ts';
import { binding, factsFor, fleetOf, hostFacts, valueOf } from '../testing/documents.ts';
import { OUTLINE } from '../testing/project.ts';
import { unrelayedWarnings } from './links.ts';
import { compileProjectPlan } from './plan.ts';

const textOf = (target: string, compose: string, top = ''): string => `schema = "idunn.binding/v1"
target = "${target}"
source = { push = true, minimum_revision = "${'a'.repeat(40)}" }
state.root = "/srv/${target === 'shop' ? 'almanac' : 'ghostlight'}"
${top}
[compose]
grants = ["root", "host-path:/srv/media:ro", "port:127.0.0.1:5432"]
${compose}`;

const needs = (capability: string, kind = 'required'): string =>
  `dependency = [{ kind = "${kind}", capability = "${capability}", schema = "search/2" }]`;
const URL = 'environment.URL = "http://{dependency-host:search}:{dependency-port:search}"';
const ROUTE = 'route.listen = { port = 8101 }';
const shop = (compose = needs('search'), top = URL) => binding(textOf('shop', compose, top));
const index = (top = ROUTE, name = 'search') =>
  binding(textOf('index', `capability = [{ name = "${name}", schema = "search/2" }]`, top));

const fleetWith = (bound: BindingDocument, others: readonly BindingDocument[]) => ({
  ...fleetOf(bound),
  bindings: new Map([bound, ...others].map((one) => [one.binding.target, one])),
});

const HOST = hostFacts({ uid: 0 });

function compile(bound: BindingDocument, ...others: readonly BindingDocument[]) {
  const facts = factsFor({ digest: digestBytes('') });
  const inputs = { fleet: fleetWith(bound, others), machine: 'local', binding: bound, facts };
  return compileProjectPlan({ ...inputs, hostFacts: HOST }, OUTLINE);
}

test('a project offers, needs, is ordered and conflicts, and calls its provider by name', () => {
  const offering = valueOf(compile(shop('capability = [{ name = "orders", schema = "orders/1" }]', '')));
  assert.deepEqual(offering.capabilities, [{ name: 'orders', schema: 'orders/1', compatible: [] }]);
  const { graph, launch } = valueOf(
    compile(shop(`${needs('search')}\nconflicts = ["old"]\nordering.after = ["importer"]`), index()),
  );
  const address = { host: '127.0.0.1', port: 8_101 };
  assert.deepEqual(graph, {
    dependencies: [{ kind: 'required', capability: 'search', schema: 'search/2', provider: 'index', address }],
    after: ['importer'],
    before: [],
    conflicts: ['old'],
  });
  assert.deepEqual(launch.links, [{ name: 'search', port: 8_101, address }]);
  assert.deepEqual(launch.environment['URL'], { literal: 'http://search:8101' });
});

test('an unmet optional dependency leaves its variable empty', () => {
  const { launch } = valueOf(compile(shop(needs('search', 'optional'))));
  assert.deepEqual([launch.environment['URL'], launch.links], [{ literal: '' }, undefined]);
});

test('an external server gets a relay only on the machine’s loopback', () => {
  const urlAt = (endpoint: string) => {
    const server = `{ name = "search", schema = "search/2", endpoint = "${endpoint}", health.kind = "tcp" }`;
    const bound = shop(needs('search', 'external'), `${URL}\nexternal_capability = [${server}]`);
    return valueOf(compile(bound)).launch.environment['URL'];
  };
  assert.deepEqual(['127.0.0.1:7700', 'search.example.org:7700'].map(urlAt), [
    { literal: 'http://search:7700' },
    { literal: 'http://search.example.org:7700' },
  ]);
});

test('a provider that the containers could not call is refused, with a way to it', () => {
  const why = (...bindings: Parameters<typeof compile>): string => JSON.stringify(compile(...bindings));
  const plain = shop(needs('search'), '');
  assert.match(why(plain), /no binding of the fleet lists the capability/);
  assert.match(why(plain, index('')), /no address that its containers can reach.*--link NAME=index:PORT/);
  assert.match(why(plain, index(`${ROUTE}\nnode = "raven"`)), /\[route\] of index listen on an address/);
  assert.match(why(shop(needs('web'), ''), index(ROUTE, 'web')), /has a container web.*--leave-out web/);
  const linked = shop(needs('search'), 'link.db = { service = "index", port = 5432, published_port = 5432 }');
  assert.equal(valueOf(compile(linked, index(''))).launch.links?.[0]?.name, 'db');

  const plan = valueOf(compile(plain, index()));
  assert.deepEqual(unrelayedWarnings(plan, OUTLINE.contract), []);
  assert.match(unrelayedWarnings(plan, { ...OUTLINE.contract, grants: ['host:network'] })[0] ?? '', /call search by/);
});

test('a declaration that could not work is refused when the binding is read', () => {
  const why = (compose: string, top = ''): string => JSON.stringify(parseBinding(textOf('shop', compose, top), 'f'));
  assert.match(why('', 'uses = ["search"]'), /write a \[\[compose\.dependency\]\]/);
  assert.match(why(needs('serach'), URL), /and not \{dependency-host:search\}/);
  assert.match(why(needs('localhost')), /it is no host name/);
  assert.match(why(needs('a/b'), 'link.A-b = { service = "index" }'), /has the same host name/);
});

test('I11: a rollback needs the declaration that its release had', () => {
  const plan = valueOf(compile(shop(), index()));
  const withdrawn = (now: BindingDocument) =>
    withdrawnGrants(plan, fleetWith(now, [index()]), now, HOST).map(({ field }) => field);
  assert.deepEqual([shop(), shop('', 'environment.URL = ""')].map(withdrawn), [[], ['compose.dependency']]);
});
