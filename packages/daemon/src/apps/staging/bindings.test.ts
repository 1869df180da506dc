import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type BindingDocument, behaviourChanges, boundJobsOf, parseBinding } from '@idunn/config';
import { serverBinding } from '@idunn/init';
import { type GeneratedBinding, previewBindings } from '../previews/bindings.ts';
import { stagingOrder } from './bindings.ts';
import { whyOtherBuild } from './differences.ts';

function parsed(text: string): BindingDocument {
  const bound = parseBinding(text, '/fleet/bindings/x.toml');
  assert.ok(bound.ok, JSON.stringify(bound));
  return bound.value;
}

const START = `schema = "idunn.binding/v1"
target = "shop"
[source]
push = true
minimum_revision = "${'a'.repeat(40)}"
[state]
root = "/srv/shop"
`;
const SHOP = parsed(`${START}
[runner.build]
kind = "host-native"
environment = { NPM_TOKEN = { secret = "npm" }, API = "/v1" }
[workload]
user = "shop"
[link]
redis = { service = "shop-redis", port = 6379 }
[environment]
REDIS_HOST = "{dependency-host:redis}"
QUEUE_URL = "redis://127.0.0.1:6379/1"
EMAIL_HOST = "localhost"
MEDIA = "/srv/shop/media"
OTHER = "/srv/shopping"
STRIPE_KEY = { secret = "stripe" }
[endpoint]
[route]
listen = { host = "0.0.0.0", port = 443 }
names = ["shop.example.org"]
tls = { acme = true }
`);
const REDIS = parsed(
  serverBinding({ app: 'shop', kind: 'redis', version: undefined, stateRoot: '/srv/r', port: 16_379 }).text,
);

/** The staging of an app, which comes last, and of its parts. */
function staged(app: BindingDocument, ...parts: BindingDocument[]): GeneratedBinding[] {
  const bindings = new Map([app, ...parts].map((one) => [one.binding.target, one]));
  const members = [...bindings.keys()].map((from, at) => {
    const target = from.replace('shop', 'shop-qa');
    return { target, from, server: null, user: target, root: `/srv/${target}`, port: 9_000 + at };
  });
  const order = stagingOrder({ app, bindings, members, standIn: () => 'random' }, { node: undefined, isRoot: true });
  const generated = previewBindings(order, (target) => `/fleet/bindings/${target}.toml`);
  assert.ok(generated.ok, JSON.stringify(generated));
  return generated.value;
}

test('a staging has its own servers, user and data, and nothing that leads to production', () => {
  const [redis, app] = staged(SHOP, REDIS);
  assert.ok(redis && app);
  const { staging_of, preview_of, link, route, workload, environment, source } = app.bound.binding;
  assert.deepEqual([staging_of, preview_of, workload.user, source.push], ['shop', undefined, 'shop-qa', true]);
  assert.deepEqual([link?.['redis']?.service, redis.bound.binding.part_of], ['shop-qa-redis', 'shop-qa']);
  assert.deepEqual([route?.listen, route?.names], [{ host: '127.0.0.1', port: 9_000 }, []]);
  assert.deepEqual([app.missing, app.random], [['QUEUE_URL', 'EMAIL_HOST'], ['STRIPE_KEY']]);
  assert.deepEqual(
    ['QUEUE_URL', 'MEDIA', 'OTHER', 'REDIS_HOST'].map((name) => environment[name]),
    ['', '/srv/shop-qa/media', '/srv/shopping', SHOP.binding.environment['REDIS_HOST']],
  );
});

test('a staging requires production’s login', () => {
  const [app] = staged(parsed(`${SHOP.document.text}login = { open = ["/hooks"] }`), REDIS).slice(-1);
  assert.deepEqual(app?.bound.binding.route?.login, { open: ['/hooks'] });
});

test('an upgrade names the guard for a staging that lacks it, and not for its parts', () => {
  const [redis, app] = staged(SHOP, REDIS);
  assert.ok(redis && app);
  const changes = (bound: BindingDocument): string => behaviourChanges('0.3.0', bound, null).join();
  assert.match(changes(app.bound), /promotion to shop needs --allow-guarded/);
  const guarded = parsed(`guard_production = true\n${app.bound.document.text}`);
  for (const bound of [redis.bound, guarded, SHOP]) assert.doesNotMatch(changes(bound), /guard/);
});

test('a project’s staging gets no port, path or network of production', () => {
  const grants = '["root", "port:0.0.0.0:25", "host-path:/data", "external-network:proxy", "cap:NET_ADMIN"]';
  const [app] = staged(parsed(`${START}[compose]\ngrants = ${grants}`));
  assert.deepEqual(app?.bound.binding.compose?.grants, ['root', 'cap:NET_ADMIN']);
});

test('a copy of a project leaves out the proxy that production leaves out', () => {
  const [app] = staged(parsed(`${START}[compose]\nleave_out = ["traefik"]`));
  assert.deepEqual(app?.bound.binding.compose?.leave_out, ['traefik']);
});

test('a copy of an app from a catalogue gets no registry login either', () => {
  const [app] = staged(parsed(`${START}[compose]\npublic_images = true`));
  assert.equal(app?.bound.binding.compose?.public_images, true);
});

test('a copy of a project gets neither its dependencies and links, nor the variables with their slots', () => {
  const [app] = staged(
    parsed(`${START}[compose]
conflicts = ["old-shop"]
dependency = [{ kind = "bootstrap", capability = "search", schema = "search/2" }]
[link]
cache = { service = "redis", port = 6379 }
[environment]
SEARCH_URL = "http://{dependency-host:search}:{dependency-port:search}"
CACHE_HOST = "{dependency-host:cache}"
`),
  );
  const { compose, environment } = app?.bound.binding ?? {};
  assert.deepEqual([compose?.dependency, compose?.conflicts], [[], []]);
  assert.deepEqual(app?.missing, ['SEARCH_URL', 'CACHE_HOST']);
  assert.doesNotMatch(JSON.stringify(environment), /dependency-/);
});

test('a project’s staging has production’s jobs, and a preview has none', () => {
  const app = parsed(`${START}[compose.jobs.sweep]\nservice = "web"\nschedule = "@daily"\ncommand = "true"`);
  assert.deepEqual(staged(app)[0]?.bound.binding.compose?.jobs, app.binding.compose?.jobs);

  const members = [{ target: 'shop-pr-1', from: 'shop', server: null, user: 'pr', root: '/srv/pr', port: 9_000 }];
  const copy = { app, bindings: new Map([['shop', app]]), members, standIn: () => 'random' };
  const { variant: _, ...preview } = stagingOrder(copy, { node: undefined, isRoot: true });
  const source = { origin: 'https://example.org/shop.git', ref: 'refs/heads/next' };
  const generated = previewBindings({ ...preview, source }, (target) => `/fleet/bindings/${target}.toml`);
  assert.ok(generated.ok, JSON.stringify(generated));
  assert.deepEqual(
    generated.value.map(({ bound }) => boundJobsOf(bound.binding)),
    [[]],
  );
});

test('a staging rehearses like production, and its updates wait for no look', () => {
  const [app] = staged(parsed(`${START}[rehearsal]\ncompare = "stop"\nlook = true\n`));
  const { compare, look } = app?.bound.binding.rehearsal ?? {};
  assert.deepEqual([compare, look], ['stop', undefined]);
});

test('a new staging builds with production’s variables and secrets', () => {
  const app = staged(SHOP, REDIS)[1];
  assert.deepEqual(app?.bound.binding.runner['build']?.environment, {
    NPM_TOKEN: { secret: 'access.npm' },
    API: '/v1',
  });
  assert.deepEqual(app?.secrets['access.npm'], { kind: 'access', secret: 'npm' });
});

test('another build variable stops a promotion, unless it belongs to the machine or comes from a command', () => {
  const side = (variables: Record<string, string | null>) => ({ variables, plan: { target: 'shop', runners: {} } });
  const production = side({ API: '/v1', PATH: '/bin', TOKEN: null });
  assert.equal(whyOtherBuild(side({ API: '/v1', PATH: '/opt', TOKEN: 'a' }), production), null);
  assert.match(whyOtherBuild(side({ API: '/test', MORE: '' }), production)?.reason ?? '', /: API, MORE/);
});
