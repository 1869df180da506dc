import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ChangeDomainsRequest } from '@idunn/client';
import { type BindingDocument, parseBinding } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import { domainsIn, withDomains, withName, withoutName } from './edit.ts';
import { withHostVariables } from './host-variables.ts';

const valueOf = <T>(outcome: Outcome<T>): T => (outcome.ok ? outcome.value : assert.fail(outcome.refusal.reason));
const parsed = (text: string): BindingDocument => valueOf(parseBinding(text, 'shop.toml'));
const bindingWith = (lines: string): BindingDocument =>
  parsed(`schema = "idunn.binding/v1"\ntarget = "shop"\n${lines}
[source]\norigin = "/srv/shop"\nref = "refs/heads/main"\nminimum_revision = "${'a'.repeat(40)}"\n[endpoint]\n`);

function changed(
  bound: BindingDocument,
  { add = [], remove = [], redirect = false }: ChangeDomainsRequest,
): BindingDocument {
  const kept = remove.reduce(withoutName, domainsIn(bound.binding.route));
  const domains = add.reduce((all, name) => withName(all, name, redirect), kept);
  return parsed(withHostVariables(bound, parsed(withDomains(bound, domains, [], 8100))).text);
}

test('each spelling of a route goes to HTTPS and back to loopback, and keeps its other lines', () => {
  for (const route of [
    '[route]\nlisten = { port = 8100 } # mine\nhold_ms = 7',
    'route = { listen = { port = 8100 }, hold_ms = 7 } # mine',
    'route.listen.port = 8100 # mine\nroute.hold_ms = 7',
    '[route]\nhold_ms = 7\n[route.listen]\n# mine\nport = 8100',
  ]) {
    const local = bindingWith(route);
    const named = changed(local, { add: ['a.org'], redirect: true });
    const turned = changed(named, { add: ['www.a.org'], redirect: true });
    assert.partialDeepStrictEqual(turned.binding.route, { listen: { port: 443 }, tls: { acme: true }, hold_ms: 7 });
    assert.deepEqual(turned.binding.route?.names, ['www.a.org', 'a.org']);
    assert.deepEqual(turned.binding.route.name_redirects, { 'a.org': 'www.a.org' });
    const back = changed(turned, { remove: ['www.a.org'] });
    assert.deepEqual(back.binding, local.binding);
    assert.match(back.document.text, /# mine/);
  }
});

test('variables follow only the service’s own address', () => {
  const local = bindingWith(`[route]\nlisten = { port = 8100 }\n[environment]
ALLOWED_HOSTS = "*"
DJANGO_ALLOWED_HOSTS = { text = "localhost [::1]", always = true }
CSRF_TRUSTED_ORIGINS = "https://other.org"
SITE_URL = "http://localhost:8100/"
SEARCH_URL = "http://localhost:9200"
MAIL_DOMAIN = "a.org"`);
  assert.deepEqual(changed(changed(local, { add: ['a.org', 'b.org'] }), { remove: ['a.org'] }).binding.environment, {
    ...local.binding.environment,
    ALLOWED_HOSTS: 'b.org',
    DJANGO_ALLOWED_HOSTS: { text: 'localhost [::1] b.org', always: true },
    CSRF_TRUSTED_ORIGINS: 'https://other.org,https://b.org',
    SITE_URL: 'https://b.org/',
  });
});

test('a service that is called by a link keeps its old address, and returns to it', () => {
  const local = bindingWith('[route]\nlisten = { port = 8200 }\n[link.api]\nservice = "shop"\nport = 80');
  const named = changed(local, { add: ['a.org'] });
  assert.deepEqual(named.binding.route?.internal, local.binding.route?.listen);
  assert.deepEqual(changed(named, { remove: ['a.org'] }).binding, local.binding);
});

test('a public port stays open only on loopback, where links call it', () => {
  const route = '[route]\nlisten = { host = "0.0.0.0", port = 8200 }\nfirewall = true';
  const named = changed(bindingWith(`${route}\n[link.api]\nservice = "shop"\nport = 80`), { add: ['a.org'] });
  const loopback = { host: '127.0.0.1', port: 8200 };
  assert.deepEqual(named.binding.route?.internal, loopback);
  assert.deepEqual(changed(named, { remove: ['a.org'] }).binding.route?.listen, loopback);
});
