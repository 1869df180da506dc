import assert from 'node:assert/strict';
import { test } from 'node:test';
import { declaredArgs, factsOf, mayRead } from '../../build/dockerfile/facts.ts';
import type { ComposeModel } from '../model.ts';
import { buildsAtOnce, buildsOf, inOrder, type OrderedBuild, serviceFor, withBases } from './builds.ts';

const facts = (text: string) => factsOf(text, undefined, new Map());
const ordered = (model: ComposeModel, dockerfiles: Readonly<Record<string, string>>): OrderedBuild[] =>
  buildsOf(model).map((build) => withBases(model, build, facts(dockerfiles[build.services[0]] ?? 'FROM busybox')));
const namesIn = (builds: readonly OrderedBuild[], atOnce: number) => {
  const groups = inOrder(builds, atOnce);
  return groups.ok ? groups.value.map((group) => group.map(({ services }) => services[0])) : groups.refusal.reason;
};

test('services with the same build, or with the name of its image, share one build', () => {
  const services = {
    web: { image: 'shop', build: { context: '/a', tags: ['postgres:17'] } },
    worker: { build: { context: '/a' } },
    cron: { image: 'docker.io/library/shop:latest' },
    other: { build: { context: '/a', target: 'other' } },
    db: { image: 'shop:2' },
  };
  const builds = buildsOf({ services });
  assert.deepEqual(
    builds.map((one) => one.services),
    [['other'], ['web', 'worker', 'cron']],
  );
  assert.doesNotMatch(JSON.stringify(builds), /postgres|shop/);
});

test('a build waits for the image of another service, and gets it under the name that it uses', () => {
  const services = {
    app: { build: { context: '/app', additional_contexts: { assets: 'service:front', docs: '/docs' } } },
    base: { image: 'acme/base', build: { context: '/base' } },
    front: { build: { context: '/front' } },
    job: { build: { context: '/job' }, depends_on: { front: { condition: 'service_started' } } },
  };
  const builds = ordered(
    { services },
    { app: 'ARG B=acme/base\nFROM $B', base: 'FROM acme/base', job: 'FROM clone-front' },
  );
  assert.deepEqual(namesIn(builds, 1), [['base'], ['front'], ['app'], ['job']]);
  assert.deepEqual(namesIn(builds, 4), [
    ['base', 'front'],
    ['app', 'job'],
  ]);
  const orders = { image: 'own', imageOf: (service: string) => `held-${service}`, clearsCache: true };
  const contexts = { assets: 'docker-image://held-front', docs: '/docs', 'acme/base': 'docker-image://held-base' };
  assert.deepEqual(serviceFor(builds[0] ?? assert.fail(), orders), {
    image: 'own',
    platform: undefined,
    build: { context: '/app', additional_contexts: contexts, no_cache: true, pull: false },
  });
});

test('a stage is not taken for the image of a service with its name', () => {
  const services = { a: { build: { context: '/a' } }, b: { image: 'base', build: { context: '/b' } } };
  assert.deepEqual(ordered({ services }, { a: 'FROM busybox AS base\nFROM base' })[0]?.bases, {});
});

test('builds that need each other are refused', () => {
  const services = { a: { image: 'a', build: { context: '/a' } }, b: { image: 'b', build: { context: '/b' } } };
  assert.match(String(namesIn(ordered({ services }, { a: 'FROM b', b: 'FROM a' }), 2)), /a, b need each other/);
});

test('a machine with few cores or little memory builds one image at a time', () => {
  const GIB = 1_024 ** 3;
  assert.deepEqual(
    [buildsAtOnce(1, GIB), buildsAtOnce(8, 2 * GIB), buildsAtOnce(2, 64 * GIB), buildsAtOnce(8, 16 * GIB)],
    [1, 1, 1, 4],
  );
});

test('only a Dockerfile that can read .git needs it', () => {
  const reads = (line: string): boolean => mayRead(facts(`FROM busybox\nCOPY a /\n${line}`), '.git');
  const may = [
    'COPY . /app',
    'ADD ["./", "/app"]',
    'COPY .git/HEAD /',
    'COPY .g* /',
    'COPY $X /',
    'RUN --mount=target=/s make',
    'RUN --mount=source=.git,target=/g make',
    'NONSENSE',
  ];
  const mayNot = [
    'COPY package*.json src /app/',
    'COPY .gitignore /',
    'COPY --from=node . /',
    'RUN --mount=type=cache,target=/c make',
  ];
  assert.deepEqual([...may, ...mayNot].filter(reads), may);
});

test('the names of ARG lines are found, and no word of a default', () => {
  const text = 'ARG A\nFROM x\n  arg B=1 \\\n C="two words"\nENV D=1\n# ARG E\n';
  assert.deepEqual([...declaredArgs(text)], ['A', 'B', 'C']);
});
