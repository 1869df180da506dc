import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { answered } from '@idunn/client';
import { pathsOf } from '@idunn/init';
import type { ProjectClone } from '../edge/project-clone.ts';
import { chooseFiles } from './files.ts';
import type { Dialogue } from './questions.ts';

const web = (keys: string, more = '') => `services: { web: { ${keys} }, ${more} }`;
const DEVELOPMENT = web('build: ., command: npm run dev, ports: ["3000:3000"]', 'db: { image: postgres }');
const WHOLE = web('image: shop, ports: ["80:3000"]');
const NEUTRAL = web('build: ., ports: ["3000:3000"]', 'db: { image: postgres }');

/** What `up --yes` takes in a repository with these files, and the files of each command that it prints. */
async function chosenAmong(files: Readonly<Record<string, string>>) {
  await using top = await mkdtempDisposable(join(tmpdir(), 'idunn-choices-'));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(top.path, path)), { recursive: true });
    writeFileSync(join(top.path, path), text);
  }
  const paths = Object.keys(files).toSorted();
  const clone = { top: top.path, prefix: '', committed: async () => paths, uncommitted: async () => [] };
  const output: string[] = [];
  const dialogue: Partial<Dialogue> = {
    isScript: true,
    say: (...lines) => void output.push(...lines),
    choose: async () => answered(0),
    commandWith: (...words) => words.join(' '),
  };
  const chosen = await chooseFiles(clone as unknown as ProjectClone, dialogue as Dialogue);
  const printed = [...output, chosen.ok ? '' : chosen.refusal.remedy].flatMap(
    (line) => line.match(/(?<=--compose )\S*[a-z]\S*/g)?.join('+') ?? [],
  );
  return [chosen.ok ? pathsOf(chosen.value).join('+') : null, ...printed];
}

test('a whole production file is taken in place of a file for development, whatever shows that', async () => {
  const signs = [
    DEVELOPMENT,
    web('image: php, volumes: ["./:/var/www"]'),
    web('build: ./api, volumes: ["./api:/app"]'),
    web('build: { context: ., target: development }'),
    web('build: { context: ., dockerfile: Dockerfile.dev }'),
    'services: { db: { image: "postgres:17" }, cache: { image: redis } }',
  ];
  for (const sign of signs)
    assert.deepEqual(
      await chosenAmong({ 'compose.yaml': sign, 'compose.prod.yaml': WHOLE }),
      ['compose.prod.yaml'],
      sign,
    );
  for (const file of [
    'production.yml',
    'prod.docker-compose.yml',
    'deploy/compose.yml',
    'docker/prod/compose.yml',
    'docker-compose.server.yml',
  ])
    assert.deepEqual(await chosenAmong({ 'docker-compose.yml': DEVELOPMENT, [file]: WHOLE }), [file]);
});

test('a production file that only overrides never runs alone, and replaces a development override', async () => {
  const overrides = [web('restart: always'), web('image: shop'), web('image: shop, expose: [80], depends_on: [db]')];
  for (const text of overrides) {
    const files = { 'compose.yml': NEUTRAL, 'compose.prod.yml': text };
    assert.deepEqual(await chosenAmong(files), ['compose.yml', 'compose.yml+compose.prod.yml'], text);
    const withOverride = { ...files, 'compose.override.yml': web('volumes: [".:/app"]') };
    assert.deepEqual(await chosenAmong(withOverride), ['compose.yml+compose.prod.yml'], text);
  }
});

test('beside a usual file that shows no development, a whole production file is offered by itself', async () => {
  assert.deepEqual(await chosenAmong({ 'compose.yml': NEUTRAL, 'compose.prod.yml': WHOLE }), [
    'compose.yml',
    'compose.yml+compose.prod.yml',
    'compose.prod.yml',
  ]);
});

test('no printed command names a file for development', async () => {
  const expected = [
    [{ 'ops/docker-compose-dev.yml': WHOLE, 'ops/docker-compose.yml': WHOLE }, [null, 'ops/docker-compose.yml']],
    [{ 'a/compose.yml': DEVELOPMENT, 'b/compose.yml': WHOLE }, [null, 'b/compose.yml']],
    [{ 'ops/compose.yml': DEVELOPMENT, 'ops/compose.prod.yml': WHOLE }, [null, 'ops/compose.prod.yml']],
    [{ 'compose.ci.yml': WHOLE, 'compose.local.yml': WHOLE, 'api/Dockerfile': '' }, [null, 'api/Dockerfile']],
    [{ 'compose.dev.yml': DEVELOPMENT }, [null]],
    [{ Dockerfile: '', 'compose.dev.yml': DEVELOPMENT }, ['Dockerfile']],
    [{ 'compose.yml': WHOLE, 'deploy/compose.dev.yml': WHOLE }, ['compose.yml']],
  ] as const;
  for (const [files, result] of expected) assert.deepEqual(await chosenAmong(files), result);
});
