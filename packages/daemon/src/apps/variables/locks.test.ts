import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBinding } from '@idunn/config';
import type { FastifyRequest } from 'fastify';
import { type ApiVisitor, isSession, visitors } from '../../access/api/requester.ts';
import { readEnvText } from './env-text.ts';
import { whySecretLocked, whyVariableLocked } from './locks.ts';

const TEXT = `schema = "idunn.binding/v1"
target = "shop"
registry = { host = "registry.example", user = "shop", token = { secret = "REGISTRY" } }
state = { root = "/srv/shop", postgres = { secret = "ADMIN" } }
[source]
origin = "https://git.example/shop"
ref = "refs/heads/main"
minimum_revision = "${'1'.repeat(40)}"
token = { secret = "GIT" }
[environment]
PORT = "{endpoint-port}"
KEY = { secret = "key" }
SHARED = { secret = "NPM" }
LD_PRELOAD = { secret = "LIBRARY" }
[runner.build]
kind = "host-native"
allowed_programs = { node = "/usr/bin/node" }
environment = { NPM_TOKEN = { secret = "NPM" } }
[secret]
"tls.key" = { stored = true }
ADMIN = { stored = true }
FILE = { file = "/etc/shop/key" }
VAULT = { command = ["/usr/bin/vault"], environment = { TOKEN = { secret = "UNSEAL" } } }
`;
const parsed = parseBinding(TEXT, '/etc/idunn/bindings/shop.toml');
assert.ok(parsed.ok, JSON.stringify(parsed));
const { binding } = parsed.value;

test('the locks bind an invited person as they bind a link', () => {
  const request = { raw: {} } as FastifyRequest;
  assert.equal(isSession(request), false);
  for (const rights of [['operate'], { roles: ['steward:shop'], services: ['shop'] }, 'tenant']) {
    visitors.set(request.raw, { rights } as ApiVisitor);
    assert.equal(isSession(request), rights !== 'tenant');
  }
});

test('a session changes no secret that anything but the app reads', () => {
  for (const name of ['REGISTRY', 'ADMIN', 'GIT', 'NPM', 'LIBRARY', 'FILE', 'VAULT', 'UNSEAL', 'mysql', 'LANG']) {
    assert.ok(whySecretLocked(binding, name), name);
    assert.ok(whyVariableLocked(binding, { name, value: 'a' }, { secret: true }), name);
  }
  for (const name of ['key', 'tls.key', 'NEW', 'mail__password'])
    assert.equal(whySecretLocked(binding, name), undefined);
  assert.ok(whySecretLocked({ ...binding, source: { ...binding.source, server: 'redis' } }, 'key'));
});

test('a session sets no variable that acts before the app has its own rights', () => {
  const why = (name: string, value = '/tmp/a') => whyVariableLocked(binding, { name, value });
  for (const name of ['LD_AUDIT', 'GCONV_PATH', 'LOCPATH', 'PATH', 'LC_ALL', 'PORT', 'SHARED'])
    assert.ok(why(name), name);
  for (const name of ['KEY', 'LDAP_URL', 'UPLOAD_PATH', 'NODE_OPTIONS']) assert.equal(why(name), undefined);
  assert.equal(why('LANG', 'C.UTF-8'), undefined);
});

test('a pasted file leaves out what cannot apply, and no message has a value', () => {
  const read = (envText: string): string => {
    const got = readEnvText(binding, { variables: [], envText }, (one) => whyVariableLocked(binding, one));
    if (!got.ok) return got.refusal.reason;
    return [...got.value.variables.map(({ name, value }) => `${name}=${value}`), ...got.value.notes].join(' ');
  };
  assert.match(read('A=1\r\nA="2 3"\r\nPATH=/a\r\nKEY=\r\n'), /^A=2 3 PATH was left out.* KEY was left out/);
  assert.equal(read('A=1\nhunter2'), 'Line 2: expected NAME=VALUE; a value of several lines needs quotes.');
  assert.match(read('A=1\nIDUNN_JOB=a'), /^Line 2: names that begin with IDUNN_/);
  assert.match(read('a.b=1'), /^Line 1: a name has/);
  assert.equal(read('# nothing'), 'The text sets no variable.');
});

test('a session changes neither a shared variable nor the secret that holds its copy', () => {
  const sharing = { ...binding, shared_variables: { KEY: 'MAIL_KEY' } };
  const locks = (one: typeof binding) => [
    whyVariableLocked(one, { name: 'KEY', value: 'x' }),
    whySecretLocked(one, 'key'),
  ];
  assert.deepEqual(locks(binding), [undefined, undefined]);
  for (const why of locks(sharing)) assert.match(why ?? '', /share/);
});
