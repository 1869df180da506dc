import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { filesTestingForProject } from './lib/project-tests.ts';
import { ROOT, readRepository, repositoryOf } from './lib/repository.ts';

/** A projection is the observer's, and has nothing to do with a project. */
const WORDS = /compose|project(?!ed|ion)/i;

/** This number only falls. */
const CEILING = 57;

test('the engine reads traits: no file of authority says Compose or project', () => {
  const paths = globSync('packages/authority/{README.md,src/**/*.{ts,md}}', { cwd: ROOT });
  assert.ok(paths.length > 100);
  const places = paths.flatMap((path) =>
    readFileSync(join(ROOT, path), 'utf8')
      .split('\n')
      .flatMap((line, index) => (WORDS.test(line) ? `${path}:${index + 1}` : [])),
  );
  assert.deepEqual(places, []);
});

test('few files outside the projects’ folders test for a project', () => {
  const files = filesTestingForProject(readRepository());
  const advice = 'Ask traitsOf, processTypesOf or runtimeHas, or move the code into a folder named projects.';
  assert.ok(files.length <= CEILING, `${files.length} files, of at most ${CEILING}. ${advice}\n${files.join('\n')}`);
});

test('the rule sees each way to test for a project, and lets comments, traits and the projects’ folders pass', () => {
  const tests = ['projectOf(a)', 'a.compose', 'a?.project', 'compose && a', "a === 'compose'", 'containers.has(a)'];
  const texts = new Map([
    ['package.json', '{}'],
    ...tests.map((text, index) => [`packages/host/src/${index}.ts`, text] as const),
    ['packages/host/src/traits.ts', "traitsOf(a).keepsUnchanged; 'a.project'; // projectOf(a)"],
    ['packages/host/src/projects/a.ts', 'projectOf(a)'],
  ]);
  assert.deepEqual(
    filesTestingForProject(repositoryOf(texts)),
    tests.map((_, index) => `host/${index}.ts`),
  );
});
