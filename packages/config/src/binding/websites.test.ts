import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bindTogether } from '../fleet/fleet.ts';
import { listenAddresses } from '../plan/host-facts.ts';
import { binding, faultLines } from '../testing/documents.ts';
import { parseBinding } from './parse.ts';
import { boundWebsites, withoutWebsite, withWebsite } from './websites.ts';

const project = (lines: string, target = 'shop'): string => `schema = "idunn.binding/v1"
target = "${target}"
source = { push = true, minimum_revision = "${'a'.repeat(40)}" }
state = { root = "/srv/${target}" }
${lines}
`;
const FIRST = 'route = { listen = { port = 8100 }, names = ["a.org"] }';
const API = { to: 'api:8000', listen: { port: 8100 }, names: ['api.a.org'] };
const SHOP = project(`${FIRST}\n[compose]\nwebsite = "web:80"`);

test('a website is added, changed and removed in each spelling of [compose]', () => {
  for (const compose of [
    '[compose]\nwebsite = "web:80" # mine',
    'compose = { website = "web:80" } # mine',
    'compose.website = "web:80" # mine',
    '[compose]\nwebsite = "web:80" # mine\nwebsites = {}',
    '[compose]\nwebsite = "web:80" # mine\nwebsites."a.pi".health = "/old"',
  ]) {
    const added = withWebsite(withWebsite(project(`${FIRST}\n${compose}`), 'a.pi', API), 'a.pi', { health: '/up' });
    const changed = withWebsite(added, null, { to: 'web:81', allow: ['10.0.0.0/8'] });
    assert.partialDeepStrictEqual(boundWebsites(binding(changed).binding), [
      { key: null, name: 'web', to: 'web:81', allow: ['10.0.0.0/8'] },
      { key: 'a.pi', name: 'a.pi', ...API, health: '/up' },
    ]);
    const removed = withoutWebsite(changed, 'a.pi');
    assert.equal(boundWebsites(binding(removed).binding).length, 1);
    assert.match(removed, /# mine/);
  }
});

test('a further website gets the checks of [route], under its own name', () => {
  const faultsWith = (settings: object, text = SHOP): string =>
    faultLines(parseBinding(withWebsite(text, 'api', { ...API, ...settings }), 'shop.toml')).join('\n');
  assert.match(faultsWith({ strip_prefix: true }), /there are no compose.websites.api.prefixes to strip/);
  assert.match(faultsWith({ redirect: { port: 80 } }), /there is no \[compose.websites.api.tls\]/);
  assert.match(faultsWith({ tls: { acme: true }, names: ['*.a.org'] }), /websites.api.names: \*.a.org is a wildcard/);
  assert.match(faultsWith({ name_redirects: { 'b.org': 'api.a.org' } }), /websites.api.names must list b.org/);
  assert.match(faultsWith({}, project('[compose]')), /the first website is \[route\]/);
  const full = Array.from({ length: 31 }).reduce<string>((text, _, at) => withWebsite(text, `w${at}`, API), SHOP);
  assert.match(faultsWith({}, full), /at most 32 websites/);
});

test('websites clash within a project and across the fleet', () => {
  const clashes = (...texts: string[]): string[] =>
    bindTogether(texts.map((text) => binding(text))).faults.map(({ message }) => message);
  const shop = withWebsite(SHOP, 'api', API);
  assert.deepEqual(clashes(withWebsite(shop, 'docs', { ...API, names: ['a.org'], prefixes: ['/docs'] })), []);
  assert.match(clashes(withWebsite(shop, 'docs', API)).join(), /api.a.org on 127.0.0.1:8100 is bound twice/);
  assert.match(clashes(withWebsite(shop, 'api', { tls: { acme: true } })).join(), /shared by routes of one kind/);
  const other = project('route = { listen = { port = 8100 }, names = ["api.a.org"] }\n[compose]', 'other');
  assert.match(clashes(shop, other).join(), /api.a.org on 127.0.0.1:8100 is bound twice/);

  const admin = withWebsite(shop, 'admin', { to: 'admin:80', listen: { port: 8200 } });
  assert.deepEqual(
    listenAddresses(binding(admin).binding).map(({ port }) => port),
    [8100, 8200],
  );
});
