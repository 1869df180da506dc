import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  faultsOf,
  isStaticPlan,
  parseBinding,
  parseRecipe,
  planChanges,
  type StaticPlan,
  sealedArtifact,
  servicePlan,
  withdrawnGrants,
} from '@idunn/config';
import {
  STATIC_BINDING as BINDING,
  binding,
  change,
  compileStatic,
  docsExample,
  examplePlan,
  exampleStaticPlan,
  fleetOf,
  hostFacts,
  STATIC_RECIPE as RECIPE,
  refusalOf,
  valueOf,
} from '@idunn/config/testing';
import { canonicalJson, digestBytes, type Outcome } from '@idunn/kernel';
import { readReleaseRecord } from '../seal/record.ts';
import { sealRelease } from '../seal/seal.ts';

const faults = (outcome: Outcome<unknown>): string[] =>
  outcome.ok ? [] : faultsOf(outcome.refusal).map(({ code, field }) => `${code} ${field}`);

function planOf(recipe: string, bound: string): StaticPlan {
  const plan = valueOf(compileStatic(recipe, bound));
  assert.ok(isStaticPlan(plan));
  return plan;
}

const CARRY = 'carry = { source = "/etc/site.json", destination = "config.json" }\n';

test('a static plan has nothing of a process, and keeps its bytes', () => {
  const plan = exampleStaticPlan();
  const golden = readFileSync(new URL('../golden/static-plan-v1.json', import.meta.url), 'utf8');
  assert.equal(`${canonicalJson(plan)}\n`, golden);
  assert.deepEqual(
    ['launch', 'health', 'state', 'rollout'].filter((field) => field in plan),
    [],
  );
  assert.equal(refusalOf(servicePlan(plan)).code, 'not-a-service');
});

test('what the two files say reaches the plan, and shows as a difference', () => {
  const places = 'release_root = "/www/all"\ncurrent_link = "/www/now"\nkeep_assets = "2h"\n';
  const plan = planOf(`${RECIPE}fallback = "app.html"\n`, BINDING + places + CARRY);
  assert.deepEqual(plan.site, {
    artifact: 'site',
    releaseRoot: '/www/all',
    currentLink: '/www/now',
    carry: { source: '/etc/site.json', destination: 'config.json' },
    fallback: 'app.html',
    keepAssetsMs: 7_200_000,
  });
  assert.equal(plan.route, null);
  const changes = planChanges(planOf(RECIPE, BINDING), plan);
  assert.deepEqual(changes.find(({ setting }) => setting === 'site.fallback')?.after, 'app.html');
});

test('a static recipe has one directory and nothing that needs a process', () => {
  const added = {
    health: '[health]\nkind = "tcp"',
    state: '[state]\nschema = "s/1"\nstore = [{ id = "a", kind = "files", path = "a" }]',
    process: '[[process]]\nid = "worker"',
    job: '[[job]]\nid = "j"\nschedule = "0 3 * * *"',
    capability: '[[capability]]\nname = "c"\nschema = "c/1"',
    dependency: '[[dependency]]\nkind = "required"\ncapability = "c"\nschema = "c/1"',
    ordering: '[ordering]\nafter = ["other"]',
  };
  for (const [field, text] of Object.entries(added)) {
    assert.ok(faults(parseRecipe(RECIPE + text, 'r')).includes(`invalid-value ${field}`), field);
  }
  assert.ok(faults(parseRecipe(`conflicts = ["other"]\n${RECIPE}`, 'r')).includes('invalid-value conflicts'));
  assert.deepEqual(faults(parseRecipe(change(RECIPE, '"directory"', '"file"'), 'r')), [
    'invalid-value static_release.artifact',
  ]);
  assert.deepEqual(faults(parseRecipe(`${RECIPE}fallback = "../x"`, 'r')), ['invalid-value static_release.fallback']);
});

test('headers and dotfiles that the file server could not use are refused', () => {
  const rule = (values: string, path = '/*'): string =>
    `[[static_release.headers]]\npath = "${path}"\nvalues = { ${values} }`;
  const good = `dotfiles = [".vite"]\n${rule('Cache-Control = "no-store"')}`;
  assert.equal(parseRecipe(RECIPE + good, 'r').ok, true);
  for (const text of [
    'dotfiles = [".."]',
    'dotfiles = ["a/.b"]',
    rule('A = "b"', '*.js'),
    rule('A = "b\\nC: d"'),
    rule('"A:" = "b"'),
    rule('content-length = "1"'),
  ]) {
    assert.match(faults(parseRecipe(RECIPE + text, 'r')).join(), /^invalid-value static_release\.[^,]+$/, text);
  }
});

test('a static binding grants nothing to a process, and no other binding has its fields', () => {
  const added = {
    'workload.user': 'user = "www"',
    state: '[state]\nroot = "/srv/a"',
    endpoint: '[endpoint]',
    environment: '[environment]\nA = "b"',
    region: '[region]',
    'route.protocol': '[route]\nprotocol = "tcp"\nlisten = { port = 80 }',
    'retention.releases': '[retention]\nreleases = 1',
  };
  for (const [field, text] of Object.entries(added)) {
    assert.deepEqual(faults(parseBinding(BINDING + text, 'b')), [`invalid-value ${field}`]);
  }
  for (const name of ['etc/config.json', '.config']) {
    const text = BINDING + change(CARRY, 'config.json"', `${name}"`);
    assert.deepEqual(faults(parseBinding(text, 'b')), ['invalid-value workload.carry.destination']);
  }
  const service = change(BINDING, 'static-release', 'process') + CARRY;
  assert.deepEqual(faults(parseBinding(service, 'b')), ['invalid-value workload.carry']);
});

test('recipe and binding agree on the kind, and the carried file has no artifact’s name', () => {
  const service = change(BINDING, 'static-release', 'process');
  assert.deepEqual(faults(compileStatic(RECIPE, service)), ['not-admitted static_release']);
  assert.deepEqual(faults(compileStatic(docsExample('recipe'), BINDING)), ['not-admitted service']);
  const clash = BINDING + change(CARRY, '"config.json"', '"site"');
  assert.deepEqual(faults(compileStatic(RECIPE, clash)), ['duplicate-name workload.carry.destination']);
});

test('release root and link overlap nothing that has another use', () => {
  const named = (target: string): string => change(BINDING, 'target = "site"', `target = "${target}"`);
  const others = [
    `${named('blog')}release_root = "/www/blog"\ncurrent_link = "/www/blog-now"`,
    `${change(named('shop'), 'static-release', 'process')}[state]\nroot = "/srv/shop"`,
  ];
  const tried = (text: string): string[] => faults(compileStatic(RECIPE, BINDING + text, ...others));
  assert.deepEqual(tried(''), []);
  assert.deepEqual(tried('release_root = "/www/site"\ncurrent_link = "/www/site-now"'), []);
  assert.deepEqual(tried('release_root = "/fleet/www"'), []);
  for (const path of ['/www/blog', '/www/blog/a', '/www/blog-now', '/srv', '/srv/shop/a', '/var/a/a', '/fleet']) {
    for (const field of ['release_root', 'current_link']) {
      assert.deepEqual(tried(`${field} = "${path}"`), [`site-places-overlap workload.${field}`], `${field} ${path}`);
    }
  }
  assert.deepEqual(tried('release_root = "/w"\ncurrent_link = "/w/now"'), [
    'site-places-overlap workload.current_link',
  ]);
});

test('the seal refuses a site without files or without its fallback', () => {
  const sealed = (plan: StaticPlan, ...paths: string[]) => {
    const files = paths.map((path) => ({ path, digest: digestBytes(path), bytes: 1, executable: false }));
    return sealRelease(plan, [sealedArtifact('site', 'directory', files)], 'provenance', 'key');
  };
  const app = planOf(`${RECIPE}fallback = "index.html"`, BINDING);
  assert.equal(refusalOf(sealed(planOf(RECIPE, BINDING))).code, 'site-incomplete');
  assert.equal(refusalOf(sealed(app, 'other.html')).code, 'site-incomplete');
  const release = valueOf(sealed(app, 'index.html'));
  assert.deepEqual(readReleaseRecord(JSON.stringify(release)), release);
});

test('I11: a rollback does not get back a place, a site file or a driver that the binding took away', () => {
  const withdrawn = (text: string, plan: Parameters<typeof withdrawnGrants>[0] = planOf(RECIPE, BINDING + CARRY)) => {
    const bound = binding(text);
    return withdrawnGrants(plan, fleetOf(bound), bound, hostFacts()).map(({ field }) => field);
  };
  assert.deepEqual(withdrawn(`${BINDING}${CARRY}keep_assets = "1h"`), []);
  assert.deepEqual(withdrawn(BINDING), ['workload.carry']);
  assert.deepEqual(withdrawn(`${BINDING}${CARRY}current_link = "/www/now"`), ['workload.current_link']);
  assert.deepEqual(withdrawn(change(BINDING, 'static-release', 'process')), ['workload.driver']);
  assert.ok(withdrawn(BINDING, examplePlan()).includes('workload.driver'));
});
