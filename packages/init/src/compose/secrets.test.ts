import assert from 'node:assert/strict';
import { test } from 'node:test';
import { factsOf, WISHES } from '../testing/declared.ts';
import { BUILT, compose, translated } from '../testing/translated.ts';
import { proposeWithParts } from './translate.ts';

test('no password, and no value from outside Git, is in a file or a message', async () => {
  const keys = (source: string) =>
    `app: { ${source}, env_file: .env, environment: [API_KEY=hush1, "M=mongodb://a:hush2@m", "U=x$A"], ` +
    'command: "run --token=hush3 --password hush4 $A", volumes: ["${A}:/data"], healthcheck: { test: "a $A" } }';
  for (const [files, source] of [
    [{}, 'image: a/b'],
    [BUILT, 'build: { context: ., args: [NPM_TOKEN=hush5, B=$A] }'],
  ] as const) {
    const all = { ...files, ...compose(keys(source), 'm: { image: mongo }') };
    const { app, said, blocking } = await translated(all, { '.env': 'A=hush0' });
    assert.doesNotMatch(said, /hush|[\uE000-\uE003]/);
    assert.partialDeepStrictEqual(app.wiring?.secrets, { A: 'hush0', U: 'xhush0', M: 'mongodb://a:hush2@m' });
    assert.match(blocking, /its command lacks a password/);
  }
});

test('a plain setting from outside Git is no secret', async () => {
  const { app, services } = await translated(compose('app: { image: "a/b:${TAG}", env_file: .env }'), {
    '.env': 'TZ=Europe/Oslo\nDEBUG=false\nTAG=1.2\nPASSWORD=1\nOTHER=hush\nMODE=$OTHER',
  });
  assert.deepEqual(Object.keys(app.wiring?.secrets ?? {}), ['PASSWORD', 'OTHER', 'MODE']);
  assert.deepEqual([services.shop.environment.TZ, app.wiring?.ready?.shown], ['Europe/Oslo', 'a/b:1.2']);
});

test('I11: no name adds a table to a binding, and no token of a health check reaches a recipe', async () => {
  const odd = JSON.stringify('a"]\n[[workload.mount]]\n[link."b');
  const { services, said } = await translated(
    compose(
      'app: { image: a/b, ports: [80], healthcheck: { test: "curl localhost/up?token=hush" } }',
      `other: { image: a/c, expose: [81], container_name: ${odd} }`,
      'my.kv: { image: redis }',
    ),
  );
  assert.deepEqual(Object.keys(services.shop.link), ['my.kv', 'other']);
  assert.doesNotMatch(said, /hush|workload\.mount/);
  const named = proposeWithParts(await factsOf(compose('app: { image: a/b }', `${odd}: { image: redis }`)), WISHES);
  assert.match(JSON.stringify(named), /"ok":false.*only letters/);
});

test('a file of variables that only Compose’s build or mount has is named', async () => {
  const files = { ...BUILT, ...compose('web: { build: . }') };
  const untracked = { '.env.local': 'A=hush' };
  assert.match((await translated(files, untracked)).doubts, /web has the file .env.local/);
  const ignored = { ...files, '.dockerignore': '.env*' };
  assert.doesNotMatch((await translated(ignored, untracked)).doubts, /has the file/);
  const mounted = { ...ignored, ...compose('web: { build: ., volumes: [".:/srv"] }') };
  assert.match((await translated(mounted, untracked)).doubts, /web has the file .env.local/);
});

test('an uncommitted value and a cookie are secrets, and the path of a secret is none', async () => {
  const command = ['sh', '-c', 'PASS="$(cat /a)" run'];
  const keys = 'env_file: .env, environment: [ERLANG_COOKIE=a, SNMP_COMMUNITY=b, PASSWORD_FILE=/run/secrets/c]';
  const facts = await factsOf({
    '.env': 'A=hush',
    ...compose(`app: { image: a/b, ${keys}, command: ${JSON.stringify(command)} }`),
  });
  const answer = proposeWithParts({ ...facts, changed: ['.env'] }, WISHES);
  assert.ok(answer.ok && answer.value.kind !== 'static');
  assert.deepEqual(Object.keys(answer.value.wiring?.secrets ?? {}), ['A', 'ERLANG_COOKIE', 'SNMP_COMMUNITY']);
  assert.deepEqual(answer.value.args, command);
});
