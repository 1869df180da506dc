import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Binding, boundSecrets, faultsOf, PUSHED_ORIGIN, parseBinding, parseOrigin } from '@idunn/config';
import { accessTo } from './access.ts';

const HOST_KEY = `ssh-ed25519 ${'A'.repeat(68)}`;
const REF = 'ref = "refs/heads/main"';
const HEAD = ['schema = "idunn.binding/v1"', 'target = "app"', '[source]', `minimum_revision = "${'a'.repeat(40)}"`];
const parse = (lines: readonly string[]) => parseBinding([...HEAD, ...lines].join('\n'), 'app.toml');
const submodule = (origin: string) => [
  '[[source.submodule]]',
  `path = "m${origin.length}"`,
  `origin = "${origin}"`,
  REF,
];

function bound(...lines: string[]): Binding {
  const parsed = parse(lines);
  assert.ok(parsed.ok, JSON.stringify(parsed));
  return parsed.value.binding;
}

function faults(...lines: string[]): string {
  const parsed = parse(lines);
  return parsed.ok
    ? ''
    : faultsOf(parsed.refusal)
        .map(({ message }) => message)
        .join('\n');
}

test('ssh origins are read as Git reads them, and nothing in one can be an option or a password', () => {
  const at = { transport: 'ssh', user: 'git', host: 'example.org', port: 22, path: 'acme/app.git' };
  assert.deepEqual(parseOrigin('git@Example.org:acme/app.git'), at);
  assert.deepEqual(parseOrigin('ssh://example.org/~ada/my%20app'), { ...at, path: '~ada/my app' });
  assert.deepEqual(parseOrigin('ssh://ada@[::1]:2222/app'), {
    ...at,
    user: 'ada',
    host: '::1',
    port: 2_222,
    path: '/app',
  });
  const bad = ['ssh://-x/app', '-x@host:app', 'git@host:-x', 'ssh://git:word@host/app', 'ssh://host:99999/app'];
  for (const text of [
    ...bad,
    'ssh://host/a%0Ab',
    'ssh://host/%',
    'host:app',
    'https://token@host/app',
    PUSHED_ORIGIN,
  ]) {
    assert.equal(parseOrigin(text), null, text);
  }
});

test('a submodule has the credential of the source only on the same server', () => {
  const others = ['https://example.com/lib', 'https://example.org:8443/lib', 'https://example.org.test/lib/x'];
  const binding = bound(
    `origin = "https://example.org/app"\n${REF}\ntoken = { secret = "t" }`,
    ...['https://example.org/library', ...others].flatMap(submodule),
    ...submodule('git@example.org:l'),
    'deploy_key = { secret = "k" }',
    `host_keys = ["[h]:22 ${HOST_KEY} root@h"]`,
    '[secret.k]\nfile = "/etc/key"',
  );
  assert.deepEqual(accessTo(binding, 'https://example.org/library')?.credential, { name: 't', storedFor: 'app' });
  for (const origin of others) assert.equal(accessTo(binding, origin)?.credential, null, origin);
  assert.equal(accessTo(binding, 'https://example.org/not-named'), null);
  const ssh = accessTo(binding, 'git@example.org:l');
  assert.deepEqual([ssh?.credential, ssh?.hostKeys], [{ name: 'k', file: '/etc/key' }, [HOST_KEY]]);
  assert.deepEqual(
    boundSecrets(binding).map(({ name }) => name),
    ['k', 't'],
  );
});

test('each field belongs to its transport, and only pushes do without an origin', () => {
  assert.equal(bound('push = true').source.origin, PUSHED_ORIGIN);
  assert.equal(faults('push = false'), 'source.origin is missing\nsource.ref is missing');
  assert.equal(faults('push = true', 'origin = "/srv/app"'), 'source.ref is missing');
  assert.match(faults('push = true', REF), /source.ref: there is no origin/);
  const ssh = ['origin = "git@example.org:app"', REF];
  assert.match(faults(...ssh, 'token = { secret = "t" }'), /token: it is for an https origin\n.*deploy_key is missing/);
  assert.match(faults(...ssh, 'host_keys = ["SHA256:abc"]'), /a public key such as/);
  assert.match(
    faults(...ssh, 'deploy_key = { secret = "k" }', ...submodule('git@example.com:l')),
    /submodule.deploy_key/,
  );
});
