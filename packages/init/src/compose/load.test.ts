import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EVERY_RULE } from '../testing/compose.ts';
import { factsOf } from '../testing/declared.ts';
import type { Files } from '../testing/proposed.ts';
import { composeReader, projectAt } from './files.ts';

async function loaded(files: Files, untracked: Files = {}, chosen: readonly string[] = []) {
  const project = projectAt('compose.yml', composeReader(await factsOf(files, untracked, chosen)), chosen);
  return { ...project, by: Object.fromEntries(project.services.map((one) => [one.name, one])) };
}

test('each rule of the specification is followed, in files as Windows saves them', async () => {
  const windows = Object.entries(EVERY_RULE).map(([path, text]) => [path, `\uFEFF${text.replaceAll('\n', '\r\n')}`]);
  for (const files of [EVERY_RULE, Object.fromEntries(windows)]) {
    const { by, inactive } = await loaded(files, {}, ['compose.yml', 'deploy/prod.yml']);
    assert.deepEqual(Object.fromEntries([...(by['web']?.environment ?? [])].map(([name, { text }]) => [name, text])), {
      FROM_FILE: '4',
      BEATEN: 'own',
      BEFORE: 'first',
      LAST: 'second',
      AFTER: 'second own',
      TAG: '4',
      SHARED: 'yes',
      ID: '123456789012345678',
      DEFAULTS: 'a//c/d//f/{g}/$TAG',
      VALUES: 'a "b"\n4|$TAG # not a comment|one#two 4|4x|style',
      NEW: '',
    });
    assert.deepEqual(
      by['web']?.command?.map(({ text }) => text),
      ['serve', '--name', 'a b', 'c $D', 'e f'],
    );
    assert.deepEqual(
      by['child']?.mounts.map(({ source, target }) => `${source.text}:${target}`),
      ['./base/d:/d', 'new:/same', ':/anonymous'],
    );
    assert.deepEqual(
      by['child']?.ports.map(({ target }) => target),
      [2, 1],
    );
    assert.deepEqual([by['child']?.build?.dockerfile, by['inner']?.image?.text], ['base/ctx/Dockerfile', 'inner:4in']);
    assert.deepEqual(
      inactive.map(({ name }) => name),
      ['off'],
    );
  }
});

test('what passes through a file outside Git is private, and what nothing sets is unset', async () => {
  const files = {
    'compose.yml': 'services: { a: { image: a, env_file: a.env, environment: ["B=x$KEY", "C=${NO:?}", "D=$NO"] } }',
    'a.env': 'A=$KEY\nE=open',
  };
  const { by } = await loaded(files, { '.env': 'KEY=a:b', 'compose.override.yml': 'services: { a: { image: b } }' });
  assert.partialDeepStrictEqual(Object.fromEntries(by['a']?.environment ?? []), {
    A: { text: 'a:b', shown: '${KEY}', isPrivate: true },
    B: { text: 'xa:b', shown: 'x${KEY}', isPrivate: true },
    C: { unset: 'required' },
    D: { unset: 'optional' },
    E: { isPrivate: false },
  });
  assert.equal(by['a']?.image?.text, 'b');
});

test('a fault is named, and never quotes a value', async () => {
  for (const [text, fault, env = ''] of [
    ['services: { a: { extends: a } }', /circle/],
    ['include: [compose.yml]', /circle/],
    ['include: [/etc/compose.yml]', /outside the repository/],
    ['services: { a: { image: "${A" } }', /\$\{/],
    ['services: { a: { ports: [1] } }', /neither an image nor a build/],
    [
      'services: { a: { image: a } }',
      /: line 2 of .env is not NAME=VALUE, or its quote is not closed$/,
      'A=1\nB="hidden',
    ],
  ] as const) {
    await assert.rejects(loaded({ 'compose.yml': text }, { '.env': env }), fault);
  }
});

test('a command is split as Compose splits it', async () => {
  for (const [line, ...words] of [
    ['sh -c "a && \\\n  b"', 'sh', '-c', 'a && \n  b'],
    [`a '' "it's" 'x\\y' --b="c \\"d\\""`, 'a', '', "it's", 'x\\y', '--b=c "d"'],
    ['a $$(b c) 2>log', 'a', '$(b c)'],
    ['a && b', 'a'],
  ]) {
    const { by } = await loaded({ 'compose.yml': JSON.stringify({ services: { a: { image: 'a', command: line } } }) });
    assert.deepEqual(
      by['a']?.command?.map(({ text }) => text),
      words,
    );
  }
});

test('further documents, an override of the other spelling and the project’s name count', async () => {
  const { by } = await loaded({
    'compose.yml': 'name: shop\nservices: { a: { image: a } }\n---\nservices: { a: { restart: always } }',
    'docker-compose.override.yml': 'services: { a: { image: $COMPOSE_PROJECT_NAME } }',
  });
  assert.deepEqual([by['a']?.restart, by['a']?.image?.text], ['always', 'shop']);
});
