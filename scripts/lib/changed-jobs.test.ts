import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changedJobs } from './changed-jobs.mjs';
import { repositoryFiles } from './checkout.mjs';
import { closingLines } from './closing-lines.mjs';
import { importersOf, nearestTests } from './nearest-tests.mjs';
import { jobsOf } from './run-suite.mjs';
import { SUITES } from './suites.mjs';

const allJobs = SUITES.flatMap((suite) => jobsOf(suite, []));
const files = repositoryFiles();
const requiredFor = (file: string): string[] =>
  changedJobs([file], files, allJobs, []).required.map(({ name }) => name);

test('tests are ordered by their distance, through packages and named files but not through types', () => {
  const texts: Record<string, string> = {
    'packages/a/package.json': '{ "name": "@idunn/a", "exports": { ".": { "source": "./src/index.ts" } } }',
    'packages/b/src/far.test.ts': "import { x } from '@idunn/a';",
    'packages/b/src/types.test.ts': "import type {\n  X,\n} from '@idunn/a';",
    'packages/a/src/index.test.ts': "import { x } from './index.ts';",
    'packages/a/src/index.ts': "export * from './x.ts';",
    'packages/a/src/x.test.ts': "import { x } from './x.ts';",
    'packages/a/src/x.ts': "new URL('./data.json', import.meta.url);",
    'packages/a/src/data.json': '{}',
  };
  const importers = importersOf(Object.keys(texts), (path) => texts[path] ?? '');
  assert.deepEqual(nearestTests(['packages/a/src/data.json'], importers), [
    'packages/a/src/x.test.ts',
    'packages/a/src/index.test.ts',
    'packages/b/src/far.test.ts',
  ]);
});

test('a file’s own test always runs, with types, lint and the house rules, and a slow one gets the bundle', () => {
  const names = requiredFor('scripts/lib/memory.mjs').join('\n');
  assert.match(names, /^build: tsc -b\ntypes: .*\nhouse: .*\nchanged: scripts\/lib\/memory\.test\.ts\n/);
  assert.match(names, /lint: oxlint .*memory\.mjs\nlint: biome .*memory\.mjs$/);
  assert.match(requiredFor('tests/e2e/upgrade.test.ts').join('\n'), /bundle-for-tests[^]*changed: tests\/e2e\/upgrade/);
});

test('each test file either runs or is counted as left', () => {
  const { required, optional, left } = changedJobs(['packages/kernel/src/digest.ts'], files, allJobs, []);
  assert.ok(optional.length > 0);
  const jobs = [...required, ...optional, ...left];
  const filesOf = (some: typeof jobs): string[] => some.flatMap((job) => job.files).toSorted();
  assert.deepEqual(filesOf(jobs), filesOf(allJobs));
  assert.equal(
    closingLines(jobs, new Map(), 0).at(-2)?.split(',')[0],
    closingLines(allJobs, new Map(), 0).at(-2)?.split(',')[0],
  );
});
