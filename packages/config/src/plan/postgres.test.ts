import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'smol-toml';
import { parseBinding } from '../binding/parse.ts';
import type { RegionSettings } from '../fleet/region.ts';
import { loginVariables } from '../model/login.ts';
import { type Plan, startKindOf } from '../model/plan.ts';
import { shareOf } from '../policy/share.ts';
import { parseRecipe } from '../recipe/parse.ts';
import { PLAIN } from '../testing/combination-examples.ts';
import { binding, factsFor, faultLines, fleetOf, hostFacts, recipe, valueOf } from '../testing/documents.ts';
import { compilePlan } from './compile.ts';
import { whyNotReplicated } from './replicas.ts';
import { plannedSecrets } from './secrets.ts';
import { withdrawnGrants } from './withdrawn-grants.ts';

const DATABASE = { id: 'db', kind: 'postgres' };
const FILES = { id: 'media', kind: 'files', path: 'media' };

const recipeText = (store: object[] = [DATABASE], service = {}, kind = 'http') =>
  stringify({
    ...PLAIN.recipe,
    service: { ...PLAIN.recipe.service, required_environment: ['DATABASE_URL'], ...service },
    health: { kind, path: '/' },
    state: { store },
  });

const bindingText = (state = {}, rest = {}) =>
  stringify({
    ...PLAIN.binding,
    state: { root: '/srv/almanac', postgres: { secret: 'postgres' }, ...state },
    environment: { DATABASE_URL: '{state-url:db}' },
    ...rest,
  });

function compiled(boundText = bindingText(), askedText = recipeText(), host = {}) {
  const [asked, bound] = [recipe(askedText), binding(boundText)];
  const inputs = { machine: 'local', binding: bound, recipe: asked, facts: factsFor(asked) };
  return compilePlan({
    ...inputs,
    fleet: { ...fleetOf(bound), region: {} as RegionSettings },
    hostFacts: hostFacts(host),
  });
}
const faults = (...args: Parameters<typeof compiled>) => faultLines(compiled(...args)).join('\n');

test('the server fences a PostgreSQL store, so it needs no control groups', () => {
  const plan = valueOf(compiled(bindingText(), recipeText(), { endsProvable: false }));
  assert.deepEqual([plan.state?.fence, plan.state?.stores, startKindOf(plan)], ['sessions-ended', [], 'gated']);
  assert.deepEqual(plan.state?.postgres?.variables, { DATABASE_URL: '{state-url:db}' });
  assert.deepEqual([plan.launch.environment, plan.launch.secrets, plan.unasked], [{}, [], undefined]);
  assert.deepEqual(plannedSecrets(plan), [{ name: 'postgres', storedFor: 'web' }]);
  assert.equal(plan.transition?.everyRelease, 0);
});

test('a region takes a PostgreSQL store, and fails over without confirmation only if that is the only one', () => {
  const silent = bindingText({}, { region: { failover_without_confirmation: true } });
  const { region, state } = valueOf(compiled(silent));
  assert.deepEqual([region?.failsOverOnSilence, state?.postgres?.inRegion], [true, true]);
  assert.match(faults(silent, recipeText([DATABASE, FILES])), /needs a recipe without stores, or with only one in/);
  assert.ok(compiled(bindingText({}, { region: {} }), recipeText([DATABASE, FILES])).ok);
  const added = bindingText({}, { region: {}, secret: { postgres: { server: 'web-db' } } });
  assert.match(faults(added), /not-admitted .*web-db must be a database server on this machine/);
});

test('a MySQL store is fenced by the exit of its processes, and never has two writers', () => {
  const [mysql, asked] = [
    { postgres: undefined, mysql: { secret: 'mysql' } },
    recipeText([{ id: 'db', kind: 'mysql' }]),
  ];
  const plan = valueOf(compiled(bindingText(mysql), asked));
  assert.deepEqual([plan.state?.fence, startKindOf(plan), plan.transition?.everyRelease], ['tree-empty', 'gated', 0]);
  assert.deepEqual(plannedSecrets(plan), [{ name: 'mysql', storedFor: 'web' }]);
  assert.match(faults(bindingText({ ...mysql, overlap: true }), asked), /overlap needs .* kind = "postgres"/);
  assert.match(faults(bindingText(mysql, { replicas: 2 }), asked), /a MySQL store with replicas/);
  assert.match(faults(bindingText(), asked), /needs mysql = \{ secret = "mysql" \}/);
});

test('overlap permits replicas, and files beside the database rule out both', () => {
  const replicated = bindingText({ overlap: true }, { replicas: 2 });
  const plan = valueOf(compiled(replicated));
  assert.deepEqual([startKindOf(plan), plan.replicas, plan.rehearsal === null], ['overlapping', 2, false]);
  assert.match(faults(bindingText({}, { replicas: 2 })), /needs overlap = true/);
  assert.match(faults(replicated, recipeText([DATABASE, FILES])), /files beside its database/);
  const mixed = valueOf(compiled(bindingText({ overlap: true }), recipeText([DATABASE, FILES])));
  assert.deepEqual([mixed.state?.fence, mixed.state?.stores, startKindOf(mixed)], ['tree-empty', [FILES], 'gated']);
});

test('a fault in a recipe’s stores names its cause', () => {
  const of = (...args: Parameters<typeof recipeText>) => faultLines(parseRecipe(recipeText(...args), 'r.toml')).join();
  assert.match(of([DATABASE, { ...DATABASE, id: 'other' }]), /^[^,]*at most one store in a database server$/);
  assert.match(of([{ ...DATABASE, path: 'db' }]), /has no files/);
  assert.match(of([{ id: 'db', kind: 'sqlite' }]), /missing-field state\.store\[0\]\.path is missing/);
  assert.match(of([DATABASE], {}, 'idunn'), /needs health\.kind/);
  assert.match(of([DATABASE], { args: ['{state-url:db}'] }), /any user can read arguments/);
});

test('a binding that does not fit the store is refused with the line to write', () => {
  const given = (value: unknown, more = {}) => bindingText({}, { environment: { DATABASE_URL: value, ...more } });
  assert.match(faults(bindingText({ postgres: undefined })), /needs postgres = \{ secret/);
  assert.match(faults(bindingText(), recipeText([FILES])), /state\.postgres needs a \[\[state\.store\]\]/);
  assert.match(faults(bindingText({ id: 'a'.repeat(31) })), /at most 30 characters/);
  assert.match(faults(bindingText({ transition: 'fresh-root' })), /use "migrate"/);
  assert.match(faults(given('postgres://elsewhere')), /gets no login/);
  assert.match(faults(given('{state-path:db}')), /use the slot "state-url:db"/);
  assert.match(faults(given('{state-url:db}{state-root}')), /mixes a login/);
  const both = recipeText([DATABASE], { required_environment: ['DATABASE_URL', 'ADMIN'] });
  assert.match(faults(given('{state-url:db}', { ADMIN: { secret: 'postgres' } }), both), /no program may get it/);
  for (const pooler of ['host', 'postgres://host:6432', 'user@host:6432', 'host:70000']) {
    const text = bindingText({ postgres: { secret: 'postgres', pooler } });
    assert.match(faultLines(parseBinding(text, 'web.toml')).join(), /a host and a port/);
  }
});

test('I11: a rollback does not bring back an overlap or a server that the binding has withdrawn', () => {
  const plan = valueOf(compiled(bindingText({ overlap: true })));
  const withdrawn = (state: object) => {
    const bound = binding(bindingText(state));
    return withdrawnGrants(plan, fleetOf(bound), bound, hostFacts()).map(({ field }) => field);
  };
  assert.deepEqual(withdrawn({ overlap: true }), []);
  assert.deepEqual(withdrawn({ postgres: { secret: 'other' } }), ['state.postgres', 'state.overlap']);
});

test('a login fills a URL with further parameters, and separate variables', () => {
  const variables = {
    URL: '{state-url:db}?schema=app',
    PARTS: '{state-user:db} {state-password:db} {state-host:db} {state-port:db} {state-database:db}',
  };
  assert.deepEqual(loginVariables({ variables }, 'postgres://me:a%40b@[::1]/shop?sslmode=require'), {
    URL: 'postgres://me:a%40b@[::1]/shop?sslmode=require&schema=app',
    PARTS: 'me a@b ::1 5432 shop',
  });
  assert.equal(loginVariables({ variables }, 'postgres://me@db/shop')['URL'], 'postgres://me@db/shop?schema=app');
});

test('a URL from parts keeps the TLS mode of the server, and the verification that an authority implies', () => {
  const modeOf = (query: string) =>
    loginVariables({ variables: { MODE: '{state-sslmode:db}' } }, `postgres://me@db/shop?${query}`)['MODE'];
  const queries = ['', 'sslmode=require', 'sslmode=require&sslrootcert=/a', 'sslrootcert=system'];
  assert.deepEqual(queries.map(modeOf), ['prefer', 'require', 'verify-ca', 'verify-full']);
});

test('own_database declines the store and its unset logins, and keeps the files', () => {
  const environment = { DATABASE_URL: 'postgres://elsewhere', PGPORT: '{state-port:db}' };
  const bound = bindingText({ postgres: undefined, own_database: true, overlap: true }, { environment });
  const planOf = (...stores: object[]) =>
    valueOf(compiled(bound, recipeText(stores, { required_environment: Object.keys(environment) })));
  const { state, launch } = planOf(DATABASE);
  assert.deepEqual([state, launch.environment], [null, { DATABASE_URL: { literal: 'postgres://elsewhere' } }]);
  const mixed = planOf(DATABASE, FILES).state;
  assert.deepEqual([mixed?.stores, mixed?.postgres], [[FILES], undefined]);
});

test('only shared_writers lets two builds write files, and PostgreSQL beside them', () => {
  const asked = recipeText([DATABASE, FILES]);
  assert.equal(startKindOf(valueOf(compiled(bindingText({ overlap: true }), asked))), 'gated');
  const plan = valueOf(compiled(bindingText({ shared_writers: true, backup_on_deploy: true }), asked));
  const { fence, postgres, sharedWriters } = plan.state ?? {};
  assert.deepEqual(
    [startKindOf(plan), fence, postgres?.overlap, sharedWriters],
    ['overlapping', 'tree-empty', true, { backupOnDeploy: true }],
  );
});

test('replicas and stages take uploads by shared_writers, and name that line only where it helps', () => {
  function refusals(state: object, ...stores: object[]): readonly (string | null)[] {
    const plan = valueOf(compiled(bindingText(state), recipeText([DATABASE, ...stores])));
    const staged = shareOf({ ...plan, route: {} as Plan['route'] }, null);
    return [whyNotReplicated(plan, 2), staged.ok ? null : `${staged.refusal.reason} ${staged.refusal.remedy}`];
  }
  const sqlite = { id: 'cache', kind: 'sqlite', path: 'cache.db' };
  assert.deepEqual(refusals({ shared_writers: true }, FILES), [null, null]);
  for (const text of refusals({ overlap: true }, FILES)) assert.match(text ?? '', /shared_writers = true in \[state]/);
  for (const text of refusals({}, FILES, sqlite)) assert.doesNotMatch(text ?? assert.fail(), /shared_writers/);
  for (const text of refusals({ shared_writers: true }, FILES, sqlite)) assert.match(text ?? '', /not for SQLite/);
});

test('shared_writers is refused where two builds could not share the files', () => {
  const shared = (state = {}, rest = {}) => bindingText({ shared_writers: true, ...state }, rest);
  const asked = recipeText([DATABASE, FILES]);
  const workload = { user: 'web', alternate_user: 'web-2' };
  assert.match(faults(shared({}, { workload }), asked), /needs one user for both versions/);
  assert.match(faults(shared({}, { region: {} }), asked), /stays on one Linux machine/);
  assert.match(faults(shared({ overlap: false }), asked), /contradicts overlap = false/);
  assert.match(faults(shared()), /needs a SQLite or file store/);
  assert.match(
    faults(
      shared({ postgres: undefined }, { environment: {} }),
      recipeText([FILES], { required_environment: [] }, 'idunn'),
    ),
    /uses the SDK/,
  );
});
