import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type BindingDocument, type PreviewSettings, parseBinding } from '@idunn/config';
import { serverBinding } from '@idunn/init';
import { addressOf, WEEK_MS, whyCaughtByOther, whyNoCertificate, whySameSite } from './address.ts';
import { previewBindings } from './bindings.ts';
import { servicesOf } from './members.ts';

function parsed(text: string): BindingDocument {
  const bound = parseBinding(text, '/fleet/bindings/x.toml');
  assert.ok(bound.ok, JSON.stringify(bound));
  return bound.value;
}

const SOURCE = `[source]
origin = "https://git.example.org/shop.git"
ref = "refs/heads/main"
minimum_revision = "${'a'.repeat(40)}"`;
const SHOP = parsed(`schema = "idunn.binding/v1"
target = "shop"
replicas = 2
policy = "careful"
${SOURCE}
token = { secret = "git-token" }
poll = "1m"
[runner.build]
kind = "bubblewrap"
mount = [{ source = "/srv/cache" }]
[runner.build.environment]
NPM_TOKEN = { secret = "npm" }
GEM_TOKEN = "hunter2"
PIP_INDEX_URL = "https://u:hunter2@pypi.example/"
[state]
id = "live"
root = "/srv/shop"
postgres = { secret = "postgres", pooler = "127.0.0.1:6432" }
overlap = true
backup_schedule = "0 3 * * *"
[workload]
driver = "systemd"
user = "shop"
mount = [{ source = "/srv/photos", destination = "/photos" }]
[secret.git-token]
file = "/etc/shop/token"
[secret.signing]
stored = true
generate = true
[link]
redis = { service = "shop-redis", port = 6379 }
self = { service = "shop", port = 80, wait = false }
billing = { service = "billing", port = 80 }
[environment]
DATABASE_URL = "{state-url:db}"
REDIS_HOST = "{dependency-host:redis}"
BILLING_HOST = "{dependency-host:billing}"
SIGNING_KEY = { secret = "signing" }
STRIPE_KEY = { secret = "stripe" }
SMTP_PASSWORD = { text = "hunter2", always = true }
SENTRY_DSN = { secret = "sentry", always = true }
QUEUE_URL = "amqp://shop:hunter2@mq.example.org/"
CACHE_URL = "redis://:hunter2@redis/0"
CABLE_URL = "redis://app:hunter2@{dependency-host:redis}/1"
RAILS_MASTER_KEY = { secret = "master" }
ALLOWED_HOSTS = "shop.example.org"
APP_URL = "https://shop.example.org"
LOG_LEVEL = "warn"
[endpoint]
from_port = 21000
to_port = 21009
[route]
listen = { host = "0.0.0.0", port = 443 }
names = ["shop.example.org"]
tls = { acme = true }
[previews]
domain = "shop-previews.example"
memory_bytes = 300_000_000
environment = { LOG_LEVEL = "debug", MAPS_KEY = { secret = "maps-test" } }
`);
const other = (target: string, more = '') =>
  parsed(`schema = "idunn.binding/v1"\ntarget = "${target}"\n${more}\n${SOURCE}`);
const REDIS = parsed(serverBinding({ kind: 'redis', app: 'shop', stateRoot: '/srv/r', port: 16_379, user: 'r' }).text);
const WORKER = other('shop-worker', 'part_of = "shop"');
const bindings = new Map([SHOP, REDIS, WORKER, other('billing')].map((one) => [one.binding.target, one]));
const settings = SHOP.binding.previews as PreviewSettings;

function generate() {
  const members = [
    { target: 'p', from: 'shop', server: null },
    { target: 'p-redis', from: 'shop-redis', server: null },
    { target: 'p-db', from: null, server: 'postgres:16' },
  ].map((one, at) => ({ ...one, user: `u${at}`, root: `/srv/${one.target}`, port: 17_000 + at }));
  const route = { ...addressOf(SHOP.binding, settings), names: ['p.shop-previews.example'] };
  const order = {
    app: SHOP,
    settings,
    bindings,
    members,
    route,
    standIn: () => 'stand-in',
    source: { ref: 'refs/heads/a"\'#b' },
  };
  const generated = previewBindings(order, (target) => `/fleet/bindings/${target}.toml`);
  assert.ok(generated.ok, JSON.stringify(generated));
  return generated.value;
}

test('a preview has its own servers, which start first, and no worker or other service', () => {
  const fleet = { bindings, parts: new Map([['shop', [REDIS.binding, WORKER.binding]]]) };
  assert.deepEqual(servicesOf(fleet, SHOP.binding, settings), ['shop', 'shop-redis']);
  assert.ok(servicesOf(fleet, SHOP.binding, { ...settings, workers: true }).includes('shop-worker'));
  const [redis, database, app] = generate().map(({ bound }) => bound.binding);
  assert.deepEqual(
    [redis, database].map((one) => [one?.source.server, one?.part_of, one?.preview_of, one?.credential?.[0]?.targets]),
    [
      ['redis:8', 'p', 'shop', ['p']],
      ['postgres:16', 'p', 'shop', ['p']],
    ],
  );
  assert.deepEqual(
    Object.values(app?.link ?? {}).map(({ service }) => service),
    ['p-db', 'p-redis', 'p'],
  );
  assert.deepEqual([app?.state?.postgres, app?.secret['postgres']], [{ secret: 'postgres' }, { server: 'p-db' }]);
  assert.match(app?.state?.id ?? '', /^preview-[0-9a-f]{8}$/);
  assert.equal(app?.route?.internal?.port, 17_000);
  assert.equal(app?.source.ref, 'refs/heads/a"\'#b');
  assert.deepEqual([app?.workload.driver, app?.workload.workers, app?.limits.memory_bytes], ['process', false, 3e8]);
});

test('no generated binding names a path, user, secret or setting that is production’s alone', () => {
  const texts = generate().map(({ bound }) => bound.document.text);
  for (const word of [
    'hunter2',
    '/srv/shop',
    '/srv/r"',
    '/srv/photos',
    '/srv/cache',
    '/etc/shop',
    '6432',
    '21000',
    '16379',
    'careful',
    'replicas',
    'poll',
    'backup_schedule',
    '"live"',
    'shop.example.org',
    'billing',
    'user = "shop"',
    '[previews]\n',
  ])
    assert.ok(!texts.some((text) => text.includes(word)), word);
});

test('a preview gets stand-ins for keys, its own domain, and only the secrets that the operator names', () => {
  const { bound, secrets, random, missing } = generate()[2] ?? assert.fail();
  const { environment, secret, runner } = bound.binding;
  assert.deepEqual(random, ['STRIPE_KEY', 'SMTP_PASSWORD']);
  assert.deepEqual(missing, ['BILLING_HOST', 'SENTRY_DSN', 'QUEUE_URL', 'RAILS_MASTER_KEY']);
  assert.deepEqual(
    ['ALLOWED_HOSTS', 'APP_URL', 'LOG_LEVEL', 'SENTRY_DSN', 'SIGNING_KEY'].map((name) => environment[name]),
    [
      'p.shop-previews.example',
      'https://p.shop-previews.example',
      { text: 'debug', always: true },
      undefined,
      { secret: 'signing' },
    ],
  );
  assert.equal(environment['CABLE_URL'], 'redis://app:stand-in@{dependency-host:redis}/1');
  assert.equal(runner['build']?.environment['PIP_INDEX_URL'], 'https://pypi.example/');
  assert.ok('SECRET_KEY_BASE' in environment);
  assert.equal(runner['build']?.environment['NPM_TOKEN'], '');
  const real = Object.keys(secrets).filter((name) => secrets[name]?.kind !== 'stand-in');
  assert.deepEqual(real, ['access.git-token', 'shared.MAPS_KEY']);
  assert.ok(!('access.git-token' in secret), 'a recipe could ask for a secret that has a table');
});

test('previews are refused on production’s site, by the Public Suffix List', () => {
  const why = (domain: string, more = {}) => whySameSite({ bindings }, { ...settings, domain, ...more })?.code ?? null;
  assert.deepEqual(
    [why('previews.example.org'), why('example.org')],
    ['preview-domain-shared', 'preview-domain-shared'],
  );
  assert.deepEqual([why('other.org'), why('previews.example.org', { same_site: true })], [null, null]);
});

test('previews stay below the weekly limits of Let’s Encrypt, and of no other authority', () => {
  const acme = (directory: string) => ({ acme: { directory } }) as never;
  const lets = acme('https://acme-v02.api.letsencrypt.org/directory');
  const orders = (count: number, host = (at: number) => `p${at}.a.co.uk`) =>
    Array.from({ length: count }, (_, at) => ({ host: host(at), atMs: 0 }));
  const codes = [
    whyNoCertificate(lets, 'x.a.co.uk', orders(39), 1),
    whyNoCertificate(lets, 'x.a.co.uk', orders(40), 1),
    whyNoCertificate(lets, 'x.a.co.uk', orders(40), WEEK_MS),
    whyNoCertificate(lets, 'x.b.co.uk', orders(40), 1),
    whyNoCertificate(
      lets,
      'x.a.co.uk',
      orders(4, () => 'x.a.co.uk'),
      1,
    ),
    whyNoCertificate(acme('https://ca.example/'), 'x.a.co.uk', orders(40), 1),
    whyNoCertificate({}, 'x.a.co.uk', [], 1),
  ].map((why) => why?.code ?? null);
  assert.deepEqual(codes, [null, 'preview-limit', null, null, 'preview-limit', null, 'acme-not-configured']);
});

test('previews share no port with a route that answers for every name', () => {
  const open = other('open', `endpoint = {}\nroute = { listen = { port = 8100 } }`);
  const fleet = { bindings: new Map([...bindings, ['open', open]]) };
  const why = (app: BindingDocument, more: object) =>
    whyCaughtByOther(fleet, addressOf(app.binding, { ...settings, ...more }))?.code ?? null;
  assert.deepEqual([why(SHOP, {}), why(open, { domain: 'a.localhost' })], [null, null]);
  assert.equal(why(open, { listen: { host: '127.0.0.1', port: 8_100 } }), 'preview-name-taken');
});
