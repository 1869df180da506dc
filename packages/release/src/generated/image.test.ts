import assert from 'node:assert/strict';
import { mkdtempDisposable, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  checkBindingForAgent,
  parseBinding,
  parseImageName,
  parseRecipe,
  registryLogin,
  type SourceFacts,
} from '@idunn/config';
import { binding, compileDeadlines, faultLines, refusalOf, valueOf } from '@idunn/config/testing';
import { ok, refusal, refused } from '@idunn/kernel';
import type { ImagePort } from '../ports/image-port.ts';
import type { SourcePort } from '../ports/source-port.ts';
import { stagePaths } from '../source/stage-paths.ts';
import { resolveImage } from './image.ts';
import { imageFactsOf } from './image-facts.ts';
import { resolvedOf, withGenerated } from './source.ts';

const [OLD, NEW] = ['a'.repeat(64), 'b'.repeat(64)];
const signal = new AbortController().signal;
const ROUTE = '[endpoint]\n[route]\nlisten = { host = "127.0.0.1", port = 8080 }\n';
const HEAD = 'schema = "idunn.binding/v1"\ntarget = "wiki"\n[workload]\ndriver = "container"\n';
const STATE = '[state]\nroot = "/var/lib/wiki"\n';
const textOf = (rest: string, image = 'acme/wiki:4'): string => `${HEAD}[source]\nimage = "${image}"\n${rest}`;
const exposing = (...ports: readonly (number | string)[]) => ({
  ExposedPorts: Object.fromEntries(ports.map((port) => [port, {}])),
});

function registryWith(config: object, digits = NEW) {
  const [asked, names] = [[] as string[], new Map([[OLD, 'docker.io/acme/wiki:3']])];
  const answer = <T>(what: string, value: T) => Promise.resolve(ok((asked.push(what), value)));
  const port: ImagePort = {
    open: () =>
      Promise.resolve(
        ok({ digestOf: (tag) => answer(tag, `sha256:${digits}` as const), configOf: (one) => answer(one, config) }),
      ),
    names: {
      keep: (_target, id, name) => void names.set(id, name),
      find: (_target, first) => [...names].find(([id]) => id.startsWith(first)),
    },
  };
  const resolve = (text: string, wanted?: string, served?: SourceFacts) =>
    resolveImage(port, { binding: binding(text).binding, wanted, served }, signal);
  const planned = async (...request: Parameters<typeof resolve>) => {
    const found = valueOf(await resolve(...request));
    return { ...found, recipe: valueOf(parseRecipe(Buffer.from(found.recipe, 'base64'), 'recipe')).recipe };
  };
  return { asked, resolve, planned };
}

test('a short name is one of Docker Hub', () => {
  const full = (text: string) => Object.values(parseImageName(text) ?? {}).join(' ');
  assert.deepEqual(['nginx', 'acme/wiki:4', 'docker.io/redis:7', 'localhost:5000/a', 'Nginx'].map(full), [
    'docker.io/library/nginx latest ',
    'docker.io/acme/wiki 4 ',
    'docker.io/library/redis 7 ',
    'localhost:5000/a latest ',
    '',
  ]);
});

test('of several ports, one is served only if something tells which', () => {
  const check = { Healthcheck: { Test: ['CMD', 'wget', 'http://localhost:7001/up'] } };
  const configs = [
    exposing('53/udp', '9000/tcp'),
    exposing(22, 3_001),
    exposing(80, 443, 2_019),
    { ...exposing(80, 7_000), Env: ['PORT=7000'] },
    { ...exposing(7_000, 7_001), ...check },
    exposing(7_000, 7_001),
    exposing(),
  ];
  assert.deepEqual(
    configs.map((one) => imageFactsOf(one).port),
    [9_000, 3_001, 80, 7_000, 7_001, null, null],
  );
});

test('the image gives what the recipe leaves out, and the recipe decides the rest', async () => {
  const Healthcheck = { Test: ['CMD-SHELL', 'true'], Timeout: 5e9 };
  const registry = registryWith({
    ...exposing(80),
    Healthcheck,
    Volumes: { '/data/': {}, '/srv/a': {}, '/run/a': {} },
  });
  const store = '[[state.store]]\nid = "x"\nkind = "files"\npath = "x"\nmount = "/data"';
  const own = `fallback.recipe = '''[service]\nport = 81\n${store}'''`;
  const { recipe, facts, warnings } = await registry.planned(textOf(`${own}\n${STATE}${ROUTE}[environment]\nA = "b"`));
  assert.deepEqual([facts.commit, facts.ref, warnings], [NEW, 'docker.io/acme/wiki:4', []]);
  const { image, port, scratch, required_environment: variables } = recipe.service ?? {};
  assert.deepEqual([image, port, scratch, variables], [`docker.io/acme/wiki@sha256:${NEW}`, 81, ['/run/a'], ['A']]);
  assert.deepEqual(
    recipe.state?.store.map(({ path, mount }) => `${path} ${mount}`),
    ['x /data', 'srv-a /srv/a'],
  );
  assert.partialDeepStrictEqual(recipe.health, { argv: ['/bin/sh', '-c', 'true'], timeout_ms: 5_000 });
});

test('a default is named, and what cannot be decided has a remedy', async () => {
  const web = await registryWith(exposing(80)).planned(textOf(ROUTE));
  assert.match(web.warnings?.[0] ?? '', /no health check, so by default/);
  assert.partialDeepStrictEqual(web.recipe.health, { path: '/', timeout_ms: 10_000 });
  const background = await registryWith({}).planned(textOf(STATE));
  assert.deepEqual([background.recipe.health?.kind, background.recipe.service?.port], ['process', undefined]);
  assert.match(refusalOf(await registryWith({}).resolve(textOf(ROUTE))).remedy, /--container-port/);
  assert.equal(
    refusalOf(await registryWith({ Volumes: { '/a': {} } }).resolve(textOf(''))).code,
    'image-volume-unplaced',
  );
});

test('a store stays when a later image no longer declares it', async () => {
  const first = await registryWith({ Volumes: { '/a': {} } }, OLD).planned(textOf(STATE));
  const next = await registryWith({}).planned(textOf(STATE), undefined, first.facts);
  assert.deepEqual(next.recipe.state?.store, first.recipe.state?.store);
});

test('a new volume that would hide the data is refused until the binding names it', async () => {
  const { facts } = await registryWith({ Volumes: { '/a': {} } }, OLD).planned(textOf(STATE));
  const next = (paths: string[], own = '') =>
    registryWith({ Volumes: Object.fromEntries(paths.map((one) => [one, {}])) }).resolve(
      textOf(own + STATE),
      undefined,
      facts,
    );
  assert.match(
    refusalOf(await next(['/b'])).remedy,
    /from \/var\/lib\/wiki\/a to \/var\/lib\/wiki\/b\..*--volume \/b$/,
  );
  assert.match(refusalOf(await next(['/a', '/a/b'])).remedy, /--volume \/a\/b$/);
  valueOf(await next(['/a', '/b']));
  valueOf(
    await next(['/b'], `fallback.recipe = 'state.store = [{ id = "b", kind = "files", path = "b", mount = "/b" }]'\n`),
  );
});

test('the digest that serves gives the same source again, without the registry or under another tag', async () => {
  const registry = registryWith({ ...exposing(80), Volumes: { '/a': {} } });
  const { facts } = await registry.planned(textOf(STATE + ROUTE));
  registry.asked.length = 0;
  assert.deepEqual((await registry.planned(textOf(STATE + ROUTE, 'other:1'), NEW, facts)).facts, facts);
  assert.deepEqual((await registry.planned(textOf(STATE + ROUTE, 'acme/wiki'), undefined, facts)).facts, facts);
  assert.deepEqual(registry.asked, ['latest']);
});

test('without the registry, the remedy names the image that ran last', async () => {
  const { planned } = registryWith({ Cmd: ['wiki'], ...exposing(80) });
  const served = (await planned(textOf(ROUTE))).facts;
  const port = { open: () => Promise.resolve(refused(refusal('registry-unreachable', 'No answer.'))) } as never;
  const { remedy } = refusalOf(await resolveImage(port, { binding: binding(textOf(ROUTE)).binding, served }, signal));
  assert.match(remedy, /idunn up wiki --ref b{12}$/);
});

test('a ref is a digest of the binding’s repository, unless the binding pins one', async () => {
  const registry = registryWith({});
  assert.equal((await registry.planned(textOf(''), OLD.slice(0, 7))).facts.ref, 'docker.io/acme/wiki:3');
  for (const [image, ref] of [
    ['acme/wiki:4', '5'],
    ['acme/other', OLD.slice(0, 7)],
    [`acme/wiki@sha256:${NEW}`, OLD],
  ])
    assert.equal(refusalOf(await registry.resolve(textOf('', image), ref)).code, 'ref-not-admitted');
});

test('a binding’s login goes only to its own registry, and an image has no repository', () => {
  const bound = binding(textOf('[registry]\nhost = "ghcr.io"\nuser = "bob"\ntoken = { secret = "t" }')).binding;
  const users = ['ghcr.io/a/b', 'ghcr.io.example.org/a', 'a/b'].map((image) => registryLogin(bound, image));
  assert.partialDeepStrictEqual(users, [{ user: 'bob' }, 'machine', 'machine']);
  assert.match(faultLines(parseBinding(textOf('push = true'), 'b')).join(), /source.push: it does not go with/);
});

test('a generated source is staged from its facts alone, and a changed file is refused', async () => {
  await using stages = await mkdtempDisposable(join(tmpdir(), 'stages-'));
  const source = withGenerated({} as SourcePort, stages.path);
  const { facts } = resolvedOf({ name: 'a', recipe: 'x', files: { start: '#!/bin/sh\n' } });
  const [one, other] = [`wiki-${OLD}`, `wiki-${NEW}`];
  valueOf(await source.stage('wiki', facts, one, signal));
  assert.ok((await stat(join(stagePaths(stages.path, one).tree, 'start'))).mode & 0o100);
  const changed = { ...facts, files: { ...facts.files, start: '' } };
  assert.equal(refusalOf(await source.stage('wiki', changed, other, signal)).code, 'stage-mismatch');
});

test('on an agent’s machine the token must be stored, because the daemon reads it too', () => {
  const login = '[registry]\nhost = "ghcr.io"\nuser = "bob"\ntoken = { secret = "t" }\n[secret.t]\n';
  const codes = (from: string) => checkBindingForAgent(binding(textOf(login + from))).map(({ code }) => code);
  assert.deepEqual([codes('file = "/etc/token"'), codes('stored = true')], [['secret-unusable'], []]);
});

test('advice names the image that is planned, not a tag that was rolled back', async () => {
  const adviceFor = async (wanted?: string) =>
    /--image (\S+)/.exec((await registryWith(exposing(80)).planned(textOf(ROUTE), wanted)).warnings?.[0] ?? '')?.[1];
  const unknown = 'c'.repeat(64);
  assert.deepEqual(await Promise.all([undefined, OLD, unknown].map(adviceFor)), [
    'acme/wiki:4',
    'docker.io/acme/wiki:3',
    `docker.io/acme/wiki@sha256:${unknown}`,
  ]);
});

test('an image’s start period adds to the default time to become healthy, but not to the binding’s own', async () => {
  const secondsFor = async (Healthcheck: object, more = ''): Promise<readonly number[]> => {
    const text = textOf(ROUTE + more);
    const { facts } = await registryWith({ ...exposing(80), Healthcheck }).planned(text);
    const { warmingMs, readyMs } = compileDeadlines(binding(text), facts);
    return [warmingMs / 1_000, readyMs / 1_000];
  };
  const [Test, StartPeriod] = [['CMD', 'true'], 180e9];
  assert.deepEqual(await secondsFor({ Test, StartPeriod }), [240, 240]);
  assert.deepEqual(await secondsFor({ Test, StartPeriod }, '[deadlines]\nready_ms = 60_000\n'), [240, 60]);
  assert.deepEqual(await secondsFor({ Test, StartPeriod: 1e18 }), [3_660, 3_660]);
  for (const none of [{ Test }, { Test, StartPeriod: -1 }, { Test: ['NONE'], StartPeriod }]) {
    assert.deepEqual(await secondsFor(none), [60, 60]);
  }
});
