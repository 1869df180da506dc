import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBinding } from '../binding/parse.ts';
import type { RegionSettings } from '../fleet/region.ts';
import * as documents from '../testing/documents.ts';
import { compilePlan } from './compile.ts';
import { withdrawnGrants } from './withdrawn-grants.ts';

const { binding, change, docsExample, examplePlan, faultLines, fleetOf, hostFacts, refusalOf, valueOf } = documents;

const NEEDS = '[[dependency]]\nkind = "bootstrap"\ncapability = "db"\nschema = "db/3"\n';
const USES = 'uses = ["db"]';
const URL_OF_DB = 'postgres://app:{dependency-secret:db}@{dependency-host:db}:{dependency-port:db}/shop';
const GRANT = '[[credential]]\ncapability = "db"\nsecret = "password"\ntargets = ["ghostlight"]\n';
const EXTERNAL = '[[external_capability]]\nname = "db"\nschema = "db/3"\nendpoint = "[::1]:5432"\n';
const HEALTH = 'health = { kind = "tcp" }\n';

const provider = (more = GRANT, port = 5_432) =>
  binding(`schema = "idunn.binding/v1"
target = "postgres"
capabilities = ["db"]
source = { origin = "/srv/db.git", ref = "refs/heads/main", minimum_revision = "${'1'.repeat(40)}" }
endpoint = {}
route = { protocol = "tcp", listen = { host = "0.0.0.0", port = ${port} } }
${more}`);

const bound = ({ top = USES, value = URL_OF_DB, tables = '' } = {}) => {
  const text = change(docsExample('binding'), 'LOG_LEVEL = "info"', `LOG_LEVEL = "${value}"`);
  return binding(`${top}\n${text}\n${tables}`);
};

function compile(own = bound(), others = [provider()], text = `${docsExample('recipe')}\n${NEEDS}`) {
  const recipe = documents.recipe(text);
  const facts = documents.factsFor(recipe);
  return compilePlan({
    fleet: { ...fleetOf(own, ...others), region: {} as RegionSettings },
    machine: 'local',
    binding: own,
    recipe,
    facts,
    hostFacts: hostFacts(),
  });
}

const faults = (...inputs: Parameters<typeof compile>): string => faultLines(compile(...inputs)).join('\n');

test('a plan without relations has no graph', () => {
  assert.equal('graph' in examplePlan(), false);
});

test('F30: the address becomes text, and a URL with the credential is a variable of the provider’s secret', () => {
  const { graph, launch } = valueOf(compile());
  const address = { host: '127.0.0.1', port: 5_432 };
  assert.deepEqual(graph?.dependencies, [
    { kind: 'bootstrap', capability: 'db', schema: 'db/3', provider: 'postgres', address },
  ]);
  assert.equal('LOG_LEVEL' in launch.environment, false);
  assert.deepEqual(launch.secrets.at(-1), {
    name: 'postgres.password',
    storedFor: 'postgres',
    storedAs: 'password',
    variables: ['LOG_LEVEL'],
    around: { LOG_LEVEL: { before: 'postgres://app:', after: '@127.0.0.1:5432/shop' } },
  });
});

test('the same variable works with a provider that the binding names, which needs a probe', () => {
  const { graph, launch } = valueOf(compile(bound({ top: '', tables: `${EXTERNAL}${HEALTH}secret = "db"` }), []));
  assert.deepEqual(graph?.dependencies[0]?.probe, {
    kind: 'tcp',
    address: { host: '::1', port: 5_432 },
    timeoutMs: 2_000,
  });
  assert.equal(launch.secrets.at(-1)?.around?.['LOG_LEVEL']?.after, '@[::1]:5432/shop');
  assert.match(faultLines(parseBinding(`${docsExample('binding')}\n${EXTERNAL}`, 'b')).join(), /has no health/);
  assert.match(faults(bound({ tables: EXTERNAL.replace('db/3', 'db/2') + HEALTH })), /provider-incompatible/);
});

test('I11: a dependency, a credential, an ordering and a conflict each need their grant', () => {
  assert.match(faults(bound({ top: '' })), /not-admitted .*add uses = \["db"\]/);
  assert.match(
    faults(bound(), [provider(GRANT.replace('ghostlight', 'other'))]),
    /\[\[credential\]\] for "ghostlight"/,
  );
  const related = `conflicts = ["a"]\n${docsExample('recipe')}\n[ordering]\nafter = ["b"]\n`;
  assert.match(
    faults(bound({ value: '' }), [], related),
    /peers = \["b"\][\s\S]*peers = \["a"\]|\["a"\][\s\S]*\["b"\]/,
  );
  const granted = valueOf(compile(bound({ top: 'peers = ["a", "b"]', value: '' }), [], related));
  assert.deepEqual(granted.graph, { dependencies: [], after: ['b'], before: [], conflicts: ['a'] });
});

test('F30: an argument takes an address, and never a credential', () => {
  const withArgument = (word: string) =>
    `${change(docsExample('recipe'), 'args = [', `args = ["${word}", `)}\n${NEEDS}`;
  const { launch } = valueOf(compile(bound(), [provider()], withArgument('--db={dependency-port:db}')));
  assert.deepEqual(launch.args[0], { literal: '--db=5432' });
  assert.match(faults(bound(), [provider()], withArgument('{dependency-secret:db}')), /cannot stand in arguments/);
  assert.match(faults(bound(), [provider()], withArgument('{dependency-host:x}')), /needs a \[\[dependency\]\] on "x"/);
});

test('a service relates to another only if both are in the region, or neither', () => {
  const [regional, moving] = [
    bound({ top: `${USES}\npeers = ["postgres"]`, tables: '[region]' }),
    provider(`${GRANT}[region]`),
  ];
  assert.deepEqual(valueOf(compile(regional, [moving])).graph?.dependencies[0]?.address, {
    host: '127.0.0.1',
    port: 5_432,
  });
  for (const apart of [compile(regional, [provider()]), compile(bound(), [moving])]) {
    assert.match(refusalOf(apart).remedy, /both bindings \[region\], or neither/);
  }
  const conflicting = `conflicts = ["postgres"]\n${docsExample('recipe')}`;
  assert.equal(refusalOf(compile(regional, [provider()], conflicting)).code, 'target-conflict');
});

test('without a provider a dependency is refused, and the variable of an optional one is empty', () => {
  assert.equal(refusalOf(compile(bound(), [])).code, 'provider-missing');
  const optional = `${docsExample('recipe')}\n${NEEDS.replace('bootstrap', 'optional')}`;
  assert.deepEqual(valueOf(compile(bound(), [], optional)).launch.environment['LOG_LEVEL'], { literal: '' });
});

test('I11: a rollback needs the dependency, the address and the credential of its time', () => {
  const plan = valueOf(compile());
  const withdrawn = (own = bound(), other = provider()) =>
    withdrawnGrants(plan, fleetOf(own, other), own, hostFacts()).map(({ field }) => field);
  assert.deepEqual(withdrawn(), []);
  assert.deepEqual(withdrawn(bound({ top: '' })), ['uses']);
  assert.deepEqual(withdrawn(bound(), provider(GRANT, 5_433)), ['uses']);
  assert.match(withdrawn(bound(), provider('')).join(), /^secret.*postgres\.password/);
});
