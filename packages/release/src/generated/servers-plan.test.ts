import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  compilePlan,
  type PinnedTool,
  parseBinding,
  serverSource,
  sourceOf,
  whyOtherMajor,
  withServerLogins,
} from '@idunn/config';
import {
  binding,
  checkServerSecret,
  checkServerUse,
  docsExample,
  factsFor,
  fleetOf,
  hostFacts,
  recipe as parsedRecipe,
  refusalOf,
  valueOf,
} from '@idunn/config/testing';
import { parseServer } from '@idunn/kernel';
import { resolveGenerated } from '../generated/resolve.ts';

const serverText = (server: string, more = '') => `schema = "idunn.binding/v1"
target = "db"
part_of = "ghostlight"
source = { server = "${server}" }
state = { root = "/srv/almanac" }
secret = { password = { stored = true } }
endpoint = {}
route = { protocol = "tcp", listen = { port = 7000 } }
${more}`;
const GRANT = 'credential = [{ capability = "db", secret = "password", targets = ["ghostlight"] }]';

function compile(server: string, more = '', uid = 1_000) {
  const own = binding(serverText(server, more));
  const recipe = parsedRecipe(serverSource('db', parseServer(server) ?? assert.fail(server)).recipe);
  const [fleet, facts] = [fleetOf(own), factsFor(recipe)];
  return compilePlan({ fleet, machine: 'local', binding: own, recipe, facts, hostFacts: hostFacts({ uid }) });
}

test('a server is probed by its client, stopped first, never rehearsed, and cuts no idle connection', () => {
  for (const server of ['postgres:17', 'mysql', 'redis', 'valkey:9']) {
    const plan = valueOf(compile(server));
    assert.partialDeepStrictEqual(plan, {
      rehearsal: null,
      rollout: { strategy: 'stop-then-start' },
      health: { probe: { kind: 'command' } },
      route: { idleMs: 0 },
    });
    assert.equal(plan.transition, undefined);
  }
});

test('the operator’s own settings stay', () => {
  const more = 'deadlines = { ready_ms = 5 }\nenvironment = { SERVER_OPTIONS = "--maxmemory 1gb" }';
  const { deadlines, launch } = valueOf(compile('redis', more));
  assert.partialDeepStrictEqual(deadlines, { readyMs: 5, warmingMs: 300_000 });
  assert.deepEqual(launch.environment['SERVER_OPTIONS'], { literal: '--maxmemory 1gb' });
});

test('what a server cannot be is refused', () => {
  assert.match(refusalOf(compile('postgres', '', 0)).reason, /never runs as root/);
  assert.match(refusalOf(compile('mariadb')).remedy, /mariadb-server.*official image.*idunn add mysql/);
  for (const text of [
    serverText('redis').replace('port = 7000', 'host = "0.0.0.0", port = 7000'),
    serverText('redis').replace('almanac"', 'almanac", backup_on_deploy = true'),
    serverText('mongo'),
  ]) {
    assert.equal(parseBinding(text, 'db.toml').ok, false, text);
  }
});

test('a secret has Idunn’s login only if the server’s binding gives the app its password', () => {
  const app = binding(`${docsExample('binding')}\n[secret.postgres]\nserver = "db"\n`);
  const beside = (text: string) => withServerLogins(fleetOf(app, binding(text)).bindings).get('ghostlight') ?? app;
  const granted = beside(serverText('postgres', GRANT));
  assert.deepEqual(sourceOf(granted.binding, 'postgres'), {
    name: 'postgres',
    storedFor: 'db',
    storedAs: 'password',
    within: { before: 'postgres://idunn:', after: '@127.0.0.1:7000/idunn' },
  });
  assert.deepEqual(checkServerUse(granted, hostFacts()), []);
  for (const text of [serverText('postgres'), serverText('redis', GRANT)]) {
    assert.equal(checkServerUse(beside(text), hostFacts())[0]?.code, 'not-admitted');
    assert.deepEqual(sourceOf(beside(text).binding, 'postgres'), { name: 'postgres', storedFor: 'ghostlight' });
  }
});

test('no program gets the password of its store’s server under another name', () => {
  const why = (variable: string, given: readonly string[] = []) => {
    const app = binding(`schema = "idunn.binding/v1"
target = "shop"
source = { origin = "/srv/shop", ref = "refs/heads/main", minimum_revision = "${'0'.repeat(40)}" }
state = { root = "/srv/data", postgres = { secret = "postgres" } }
secret = { postgres = { server = "db" }, admin = { server = "db" }, other = { server = "reports" } }
link = { db = { service = "db", port = 5432 }, cache = { service = "cache", port = 6379 } }
environment = { URL = "${variable}" }
endpoint = {}`);
    return checkServerSecret(app, given).length;
  };
  assert.equal(why('{dependency-secret:cache}', ['other']), 0);
  assert.equal(why('x://idunn:{dependency-secret:db}@db'), 1);
  assert.equal(why('', ['admin']), 1);
});

test('only another major version is refused', () => {
  const why = (server: string, ...versions: readonly string[]) => {
    const [old = [], next = []] = versions.map((version) => [{ version } as PinnedTool]);
    return whyOtherMajor(binding(serverText(server)).binding, { tools: old, state: { root: '/srv/almanac' } }, next);
  };
  assert.equal(why('postgres', '17.2', '17.10'), null);
  assert.equal(why('mysql', '8.4.0', '8.4.2'), null);
  assert.match(why('postgres', '17.10', '18.1')?.remedy ?? '', /idunn add postgres 18 --to ghostlight --replace/);
  assert.notEqual(why('mysql', '8.0.33', '8.4.2'), null);
});

test('I15: the log of Redis must stay', () => {
  const essentialOf = (server: string) => valueOf(compile(server)).state?.essential;
  assert.deepEqual(['redis', 'redis:6', 'postgres'].map(essentialOf), [
    'server/data/appendonlydir/appendonly.aof.manifest',
    'server/data/appendonly.aof',
    undefined,
  ]);
});

test('a binding without a version keeps the one that its files have', () => {
  assert.match(serverSource('db', { kind: 'postgres' }).recipe, /postgres = "17"/);
  assert.match(serverSource('db', { kind: 'mysql' }).recipe, /mysql = "8\.4"/);
});

test('a change of a variable brings a server the scripts of this Idunn, but never another version', () => {
  const served = { commit: 'a'.repeat(64), ref: 'mysql:8.4' };
  const deploys = (server: string) => resolveGenerated(binding(serverText(server)).binding, served.commit, served).ok;
  assert.deepEqual(['mysql:8.4', 'mysql:9'].map(deploys), [true, false]);
});
