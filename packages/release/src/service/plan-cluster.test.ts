import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assembleFleet, compilePlan, fleetOn, parseFleet, withdrawnGrants } from '@idunn/config';
import { binding, factsFor, faultLines, fleetOf, hostFacts, recipe, valueOf } from '@idunn/config/testing';
import { placeOfBinding } from '../service/place.ts';

const FLEET = `schema = "idunn.fleet/v1"
id = "home"
[cluster.prod]
kubeconfig = "prod.kubeconfig"
namespace = "shop"
images = "example.org/shop"`;

const RECIPE = recipe(`schema = "idunn.recipe/v1"
target = "web"
service = { image = "web@sha256:${'1'.repeat(64)}", port = 3000, protocol = "http", routed = true }
health = { kind = "http", path = "/" }`);

const bindingOf = (target: string, route = ''): string => `schema = "idunn.binding/v1"
target = "${target}"
node = "prod"
replicas = 6
source = { origin = "https://example.org/web.git", ref = "refs/heads/main", minimum_revision = "${'1'.repeat(40)}" }
workload = { driver = "container", user = "web" }
endpoint = { from_port = 21_000, to_port = 21_001 }
[route]
listen = { host = "127.0.0.1", port = 80 }
${route}`;

function assemble(text: string, ...bindings: readonly string[]) {
  const parsed = valueOf(parseFleet(text, 'fleet.toml'));
  const read = assembleFleet(
    '/fleet',
    parsed,
    fleetOf().directories,
    bindings.map((one) => binding(one)),
    [],
  );
  return { ...read, bound: read.fleet.bindings.get('web') ?? assert.fail('no binding') };
}

test('what describes only a machine is ignored, and a rollback stays in its namespace', () => {
  const { fleet, bound } = assemble(FLEET, bindingOf('web'));
  const inputs = { fleet, machine: 'prod', binding: bound, recipe: RECIPE, facts: factsFor(RECIPE) };
  const plan = valueOf(compilePlan({ ...inputs, hostFacts: hostFacts() }));
  assert.equal(plan.launch.identity, undefined);
  assert.deepEqual(plan.launch.endpoint, { protocol: 'http', host: '0.0.0.0', fromPort: 3_000, toPort: 3_000 });
  assert.deepEqual(plan.route?.listen, { host: 'web.shop.svc', port: 80 });
  assert.deepEqual(withdrawnGrants(plan, fleet, bound, hostFacts()), []);
  const moved = assemble(FLEET.replace('"shop"', '"other"'), bindingOf('web'));
  assert.match(withdrawnGrants(plan, moved.fleet, moved.bound, hostFacts())[0]?.message ?? '', /namespace shop/);
});

test('acme = true needs the cluster’s issuer, and shares the ingress with plain routes', () => {
  const route = 'names = ["example.org"]\nredirect = { host = "0.0.0.0", port = 80 }\ntls = { acme = true }';
  const bindings = [bindingOf('web', route).replace('port = 80', 'port = 443'), bindingOf('api', 'names = ["a.test"]')];
  function planned(text: string) {
    const { fleet, bound, faults } = assemble(text, ...bindings);
    assert.deepEqual(faults, []);
    const inputs = { fleet, machine: 'prod', binding: bound, recipe: RECIPE, facts: factsFor(RECIPE) };
    return compilePlan({ ...inputs, hostFacts: hostFacts() });
  }
  assert.match(faultLines(planned(FLEET)).join(), /no certificate issuer/);
  const plan = valueOf(planned(`${FLEET}\ningress_annotations = { "cert-manager.io/issuer" = "a" }`));
  assert.deepEqual([plan.route?.listen.port, plan.route?.tls?.acme], [80, true]);
});

test('the paths of a cluster and of its bindings are on the daemon’s machine', () => {
  const { fleet } = assemble(FLEET, bindingOf('web'));
  assert.equal(fleet.clusters?.get('prod')?.kubeconfig, '/fleet/prod.kubeconfig');
  assert.ok(fleetOn(fleet, 'local').bindings.has('web'));
});

test('two Services may have the same port, but not the same host name', () => {
  assert.deepEqual(assemble(FLEET, bindingOf('web'), bindingOf('api')).faults, []);
  const named = 'names = ["example.org"]';
  const [fault] = assemble(FLEET, bindingOf('web', named), bindingOf('api', named)).faults;
  assert.equal(fault?.message, 'example.org on the ingress of prod is bound twice in the fleet');
});

test('a cluster cannot have the name of a machine', () => {
  assert.match(faultLines(parseFleet(FLEET.replace('.prod]', '.local]'), 'fleet.toml')).join(), /own machine/);
  const { fleet, bound } = assemble(FLEET, bindingOf('web'));
  const ports = { machine: 'local', otherMachine: () => ({ ok: true }) } as never;
  assert.match(faultLines(placeOfBinding(ports, fleet, bound)).join(), /both a machine and a cluster/);
});
