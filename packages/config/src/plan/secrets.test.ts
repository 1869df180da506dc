import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Outcome } from '@idunn/kernel';
import { parseBinding } from '../binding/parse.ts';
import type { Plan } from '../model/plan.ts';
import { parseRecipe } from '../recipe/parse.ts';
import { binding, change, factsFor, faultLines, fleetOf, hostFacts, recipe, valueOf } from '../testing/documents.ts';
import { compilePlan } from './compile.ts';
import { stillGrantsSecret } from './secrets.ts';

const RECIPE = `schema = "idunn.recipe/v1"
target = "shop"
artifact = [{ id = "app", path = "app", kind = "file" }]
runner.build = { programs = ["node"], environment = ["NPM_TOKEN"] }
health = { kind = "idunn" }
[service]
artifact = "app"
args = ["--key={secret-file:tls.key}"]
required_environment = ["URL", "PASSWORD"]
secrets = ["tls.key"]
`;
const BINDING = `schema = "idunn.binding/v1"
target = "shop"
source = { origin = "/srv/shop", ref = "refs/heads/main", minimum_revision = "${'1'.repeat(40)}" }
environment = { URL = { secret = "url" }, PASSWORD = { secret = "vault" } }
[runner.build]
kind = "host-native"
allowed_programs = { node = "/usr/bin/node" }
environment = { NPM_TOKEN = { secret = "npm" }, OTHER = { secret = "other" } }
[secret]
"tls.key" = { stored = true }
vault = { command = ["/usr/bin/node", "read"], environment = { A = "b", TOKEN = { secret = "token" } } }
`;

function compile(recipeText = RECIPE, bindingText = BINDING): Outcome<Plan> {
  const [asked, bound] = [recipe(recipeText), binding(bindingText)];
  const around = { fleet: fleetOf(bound), machine: 'local', hostFacts: hostFacts() };
  return compilePlan({ ...around, binding: bound, recipe: asked, facts: factsFor(asked) });
}

const faultOf = (outcome: Outcome<unknown>): string => faultLines(outcome).join('\n');

test('a plan names the source of each secret, and keeps those of the build from the service', () => {
  const { launch, runners, unasked } = valueOf(compile());
  assert.deepEqual(launch.secrets, [
    { name: 'tls.key', storedFor: 'shop' },
    { name: 'url', storedFor: 'shop', variables: ['URL'] },
    {
      name: 'vault',
      command: ['/usr/bin/node', 'read'],
      environment: { A: 'b' },
      secrets: [{ name: 'token', storedFor: 'shop', variables: ['TOKEN'] }],
      timeoutMs: 15_000,
      variables: ['PASSWORD'],
    },
  ]);
  assert.deepEqual(runners['build']?.secrets, [{ name: 'npm', storedFor: 'shop', variables: ['NPM_TOKEN'] }]);
  assert.deepEqual([launch.environment, runners['build']?.environment, unasked], [{}, {}, undefined]);
});

test('I11: a recipe gets no stored secret by naming it, and no file of one that it did not ask for', () => {
  for (const name of ['npm', 'token', 'deploy-key', 'constructor']) {
    assert.match(faultOf(compile(change(RECIPE, '["tls.key"]', `["tls.key", "${name}"]`))), /not-admitted/);
  }
  assert.match(faultOf(parseRecipe(change(RECIPE, ':tls.key', ':url'), 'r')), /needs "url" in service\.secrets/);
  assert.match(faultOf(parseRecipe(change(RECIPE, '["tls.key"]', '["../key"]'), 'r')), /the name of a secret/);
});

test('a secret has one source, and a command is a program of the machine', () => {
  const fault = (from: string, to: string): string => faultOf(parseBinding(change(BINDING, from, to), 'b'));
  for (const sources of ['', 'stored = true, file = "/key"'])
    assert.match(fault('stored = true', sources), /exactly one/);
  assert.match(fault('stored = true', 'stored = true, timeout_ms = 5'), /belongs to a command/);
  assert.match(fault('secret = "token"', 'secret = "vault"'), /only stored secrets and files/);
  assert.match(fault('["/usr/bin/node", "read"]', '["op"]'), /an absolute path/);
  assert.match(faultOf(compile(RECIPE, change(BINDING, '["/usr/bin/node"', '["/usr/bin/op"'))), /host-program-missing/);
});

test('I11: a secret of an earlier plan is granted only while the binding offers it from the same source', () => {
  const { secrets } = valueOf(compile()).launch;
  const granted = (text: string): boolean[] => secrets.map((one) => stillGrantsSecret(binding(text).binding, one));
  assert.deepEqual(granted(BINDING), [true, true, true]);
  assert.deepEqual(granted(change(BINDING, '{ secret = "url" }', '"plain"')), [true, false, true]);
  assert.deepEqual(granted(change(BINDING, '"read"', '"other"')), [true, true, false]);
});
