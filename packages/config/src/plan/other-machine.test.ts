import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { parseBinding } from '../binding/parse.ts';
import { parseFleet } from '../fleet/parse.ts';
import { nodeOf } from '../model/graph.ts';
import * as documents from '../testing/documents.ts';
import { compilePlan } from './compile.ts';
import { hostQuestions } from './host-facts.ts';
import { checkBindingForAgent, checkPlanForAgent } from './other-machine.ts';

const { binding, change, docsExample, faultLine, faultLines, fleetOf, hostFacts, valueOf } = documents;

const LOCAL = docsExample('binding');
const RAVEN = change(LOCAL, '"local"', '"raven"').replace(/\[route\]\n.*\n/, '');
const RECIPE = change(docsExample('recipe'), 'routed = true\n', '');
const ONE_PORT = 'rollout = { strategy = "stop-then-start", reason = "a fixed port" }\n';

function compile(text: string, others: readonly string[] = [], recipeText = RECIPE) {
  const [own, recipe] = [binding(text), documents.recipe(recipeText)];
  const fleet = { ...fleetOf(own, ...others.map((other) => binding(other))), isElsewhere: true as const };
  const asked = hostQuestions(fleet, own);
  const directories = Object.fromEntries(asked.directories.map((path) => [path, seen([path, '/'])]));
  const inputs = { fleet, machine: own.binding.node, binding: own, recipe, facts: documents.factsFor(recipe) };
  return { own, recipe, asked, plan: compilePlan({ ...inputs, hostFacts: hostFacts({ directories }) }) };
}

test('a state root clashes only with those of its own machine', () => {
  const other = (text: string): string => change(text, 'target = "ghostlight"', 'target = "other"');
  const { asked, plan } = compile(change(RAVEN, '/srv/ghostlight', '/var/a'), [other(LOCAL)]);
  assert.deepEqual([asked.directories, valueOf(plan).machine], [['/var/a'], 'raven']);
  assert.ok(compile(RAVEN, [other(LOCAL)]).plan.ok);
  assert.match(faultLines(compile(RAVEN, [other(RAVEN)]).plan).join(), /state-roots-overlap/);
});

test('what no agent can do is refused by name, at its place', () => {
  const refused = (text: string) => checkBindingForAgent(binding(text)).map(({ code, field }) => `${code} ${field}`);
  assert.deepEqual(refused(RAVEN), []);
  assert.deepEqual(refused(change(LOCAL, '"local"', '"raven"')), []);
  const database =
    '[[external_capability]]\nname = "db"\nschema = "db/1"\nendpoint = "[::1]:5432"\nhealth.kind = "tcp"\n';
  const text = change(`tenant = "acme"\n${RAVEN}${database}`, '[state]', '[state]\nbackup_schedule = "0 3 * * *"');
  const fields = ['tenant', 'external_capability[0].endpoint'];
  assert.deepEqual(
    refused(text),
    fields.map((field) => `feature-not-yet-supported ${field}`),
  );
});

test('a stored secret and a gated start are refused on Windows', () => {
  const refused = (text: string, recipeText: string, canGate: boolean): string => {
    const { plan, recipe, own } = compile(text, [], recipeText);
    return checkPlanForAgent(valueOf(plan), recipe, own, canGate).map(faultLine).join('\n');
  };
  assert.equal(refused(RAVEN, RECIPE, false), '');
  assert.match(refused(change(RAVEN, '"info"', '{ secret = "level" }'), RECIPE, false), /level is a stored secret/);
  const attended = change(change(RECIPE, 'kind = "idunn"', 'kind = "http"'), 'freshness_ms = 300_000\n', '').replace(
    'reads_before_grant = true\n',
    '',
  );
  assert.equal(refused(RAVEN, attended, true), '');
  assert.match(refused(RAVEN, attended, false), /gated start, and raven has neither/);
});

test('a dependent gets only an address that its machine can reach, and no secret of another machine', () => {
  const provider = (node: string, places: string): string => `schema = "idunn.binding/v1"
target = "db"
node = "${node}"
capabilities = ["db"]
source = { origin = "/srv/db.git", ref = "refs/heads/main", minimum_revision = "${'1'.repeat(40)}" }
secret.password = { file = "/etc/password" }
credential = [{ capability = "db", secret = "password", targets = ["ghostlight"] }]
${places}`;
  const given = (node: string, places: string, value = '{dependency-host:db}:{dependency-port:db}'): string => {
    const needs = `${RECIPE}\n[[dependency]]\nkind = "required"\ncapability = "db"\nschema = "db/3"\n`;
    const { plan } = compile(`uses = ["db"]\n${change(RAVEN, 'info', value)}`, [provider(node, places)], needs);
    return plan.ok ? JSON.stringify(plan.value.launch.environment) : faultLines(plan).join();
  };
  const fixed = (host: string) => `${ONE_PORT}endpoint = { host = "${host}", from_port = 5432, to_port = 5432 }`;
  const routed = (host: string) => `endpoint = {}\nroute = { listen = { host = "${host}", port = 5432 } }`;
  assert.match(given('raven', fixed('127.0.0.1')), /"127.0.0.1:5432"/);
  assert.match(given('crow', fixed('10.8.0.3')), /"10.8.0.3:5432"/);
  assert.match(given('local', routed('10.8.0.1')), /"10.8.0.1:5432"/);
  assert.match(given('raven', 'endpoint = {}'), /or an \[endpoint\] with a single port, in the binding of db/);
  assert.match(given('crow', fixed('127.0.0.1')), /on an address that raven can reach/);
  assert.match(given('local', routed('0.0.0.0')), /needs a \[route\] in the binding of db, on an address that raven/);
  assert.match(given('crow', fixed('10.8.0.3'), '{dependency-secret:db}'), /no secret travels/);
});

test('only a target on another machine listens on an address of its choice', () => {
  const at = (text: string): string =>
    change(text, 'to_port = 21_009', 'to_port = 21_000\nhost = "10.8.0.2"').replace(
      '"candidate-then-promote"',
      '"stop-then-start"\nreason = "a fixed port"',
    );
  assert.deepEqual(nodeOf(valueOf(compile(at(RAVEN)).plan)).address, { host: '10.8.0.2', port: 21_000 });
  assert.match(faultLines(parseBinding(at(LOCAL), 'binding.toml')).join(), /endpoint.host: on the daemon’s machine/);
});

test('the daemon listens for agents on a private address, or behind TLS', () => {
  const faults = (lines: string): string => {
    const parsed = parseFleet(`schema = "idunn.fleet/v1"\nid = "home"\n[machines]\n${lines}`, 'fleet.toml');
    return parsed.ok ? '' : faultLines(parsed).join();
  };
  const tls = '\ncert_file = "/c"\nkey_file = "/k"';
  for (const lines of ['"10.8.0.1:7443"', '"[fd00::1]:1"', `"0.0.0.0:443"\nurl = "wss://hub.example.org"${tls}`]) {
    assert.equal(faults(`listen = ${lines}`), '');
  }
  assert.match(faults('listen = "192.0.2.1:7443"'), /^4:\d+ .*private or loopback/);
  assert.match(faults('listen = "hub:7443"'), /an IP address and a port/);
  assert.match(faults(`listen = "[::]:443"${tls}`), /unless url says/);
  assert.match(faults('listen = "10.8.0.1:443"\ncert_file = "/c"'), /go together/);
});
