import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isWatched, watchPaths, watchPatternsOf } from './watch-paths.ts';

const watches = (patterns: string, path: string, isSubmodule = false): boolean =>
  isWatched(watchPaths.parse(patterns.split(' ')), [{ path, isSubmodule }]);

test('the patterns of Coolify and Dokploy match, and the last match decides', () => {
  for (const [patterns, watched, others] of [
    ['apps/api/**', 'apps/api/a.js apps/api/.env apps/api/b/c', 'apps/api2/a.js x/apps/api/a.js'],
    ['/apps/api/ ./lock', 'apps/api/b/c lock', 'apps/apiary lock.json'],
    ['*.json', 'a.json', 'src/a.json'],
    ['src/**/*.{ts,tsx}', 'src/a.ts src/b/größe.tsx', 'src/a.js'],
    ['v[!0-4]/?', 'v5/a', 'v1/a v5/ab'],
    [String.raw`app/\[id\]/**`, 'app/[id]/page.js', 'app/i/page.js'],
    ['app/[id]/** app/[[...all]]', 'app/[id]/page.js app/[[...all]]/page.js', 'app/id/page.js'],
    ['src !**/*.md src/help', 'src/a.js src/help/a.md', 'src/a.md other'],
    ['!docs !*.md', 'a.js src/a.md', 'docs/a.js README.md'],
  ] as const) {
    for (const path of watched.split(' ')) assert.ok(watches(patterns, path), `${patterns}: ${path}`);
    for (const path of others.split(' ')) assert.ok(!watches(patterns, path), `${patterns}: not ${path}`);
  }
});

test('the recipe or the compose files count unless they are excluded', () => {
  const paths = [
    'recipe.toml',
    'compose.yaml',
    'docker-compose.override.yml',
    'ops/{a,b}.yml',
    'ops/a.yml',
    'Dockerfile',
  ];
  function counted(patterns: string[], compose?: { files?: string[]; dockerfile?: string }): string[] {
    const all = watchPatternsOf({ source: { recipe: 'recipe.toml', watch_paths: patterns }, compose }) ?? [];
    return paths.filter((path) => isWatched(all, [{ path, isSubmodule: false }]));
  }
  assert.deepEqual(counted(['src']), ['recipe.toml']);
  assert.deepEqual(counted(['src'], {}), ['compose.yaml', 'docker-compose.override.yml']);
  assert.deepEqual(counted(['src'], { files: ['ops/{a,b}.yml'] }), ['ops/{a,b}.yml']);
  assert.deepEqual(counted(['src'], { dockerfile: 'Dockerfile' }), ['Dockerfile']);
  assert.deepEqual(counted(['src', '!*.toml']), []);
  assert.deepEqual(counted(['!docs']), paths);
});

test('a submodule that has moved counts unless it is excluded', () => {
  assert.ok(watches('vendor/lib/src/**', 'vendor/lib', true));
  assert.ok(!watches('src !vendor/lib/**', 'vendor/lib', true));
});

test('a pattern that would silently match nothing is refused', () => {
  for (const pattern of ['', '!', '/', '.', '../lib', '# note', 'a\nb', 'src/!(*.md)', '[z-a]', '{a,b}'.repeat(13)])
    assert.equal(watchPaths.safeParse([pattern]).success, false, pattern);
});
