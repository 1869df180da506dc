import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { findWorkspace } from '@idunn/init';
import { idunn, programs, repository, scratch } from '../testing/repository.ts';
import type { InitReport } from './render.ts';

const json = JSON.stringify;
const SERVER = `require('node:http').createServer((q, r) => r.end('/healthz')).listen(process.env.PORT);\n`;
const SHOP = {
  'package.json': json({ workspaces: ['apps/*', 'packages/*'], devDependencies: { typescript: '5' } }),
  'package-lock.json': '{}',
  'apps/api/package.json': json({ name: 'api', scripts: { start: 'node server.js' }, dependencies: { db: '*' } }),
  'apps/api/server.js': SERVER,
  'apps/web/package.json': json({ name: 'web', scripts: { start: 'next start' }, dependencies: { next: '15' } }),
  'apps/site/package.json': json({ name: 'site', scripts: { build: 'vite build' }, devDependencies: { vite: '6' } }),
  'apps/site/index.html': '',
  'packages/db/package.json': json({ name: 'db', scripts: { build: 'tsc' }, dependencies: { base: '*' } }),
  'packages/db/index.ts': `import { DatabaseSync } from 'node:sqlite';\nnew DatabaseSync(process.env.DATABASE_PATH);`,
  'packages/base/package.json': json({ name: 'base', scripts: { build: 'tsc' }, devDependencies: { db: '*' } }),
};

async function shop(t: TestContext, files: Readonly<Record<string, string>> = SHOP) {
  const root = await scratch(t);
  const source = await repository(join(root, 'source'), files);
  const path = await programs(root, ['node', 'npm', 'pnpm']);
  const variable = (name: string) => (name === 'PATH' ? path : undefined);
  const init = (...words: string[]) => idunn(source, ['init', '--fleet', join(root, 'fleet'), ...words], { variable });
  const recipeOf = async (directory: string): Promise<string> => {
    const report = JSON.parse((await init('--json', '--print', '--repository', directory)).out) as InitReport;
    assert.deepEqual(report.faults, []);
    return report.files.find((file) => file.path.endsWith('recipe.toml'))?.text ?? '';
  };
  return { init, recipeOf };
}

const stepsOf = (recipe: string): string[] =>
  [...recipe.matchAll(/^argv = (.*)\n(?:cwd = "(.*)")?/gm)].map(
    ([, argv = '', cwd = '.']) => `${cwd}: ${(JSON.parse(argv) as string[]).join(' ')}`,
  );

test('a package of a workspace is installed from the root, and built after the packages that it needs', async (t) => {
  const { recipeOf } = await shop(t);
  const [api, web, site] = await Promise.all(['api', 'web', 'site'].map((name) => recipeOf(`apps/${name}`)));
  assert.deepEqual(stepsOf(api ?? ''), [
    '.: npm ci',
    'packages/base: npm run build',
    'packages/db: npm run build',
    '.: npm prune --omit=dev',
  ]);
  assert.doesNotMatch(api ?? '', /\[\[artifact/, 'the default is the whole tree');
  assert.match(api ?? '', /path = "apps\/api\/server\.js"\ncwd = "apps\/api"[^]*"sqlite"/);
  assert.match(web ?? '', /path = "node_modules\/next\/dist\/bin\/next"\ncwd = "apps\/web"/);
  assert.deepEqual(stepsOf(site ?? ''), ['.: npm ci', 'apps/site: npm run build']);
  assert.match(site ?? '', /id = "site"\npath = "apps\/site\/dist"/);
});

test('a package with a lockfile of its own stands alone', async (t) => {
  const { recipeOf } = await shop(t, { ...SHOP, 'apps/api/package-lock.json': '{}' });
  assert.match(
    await recipeOf('apps/api'),
    /cwd = "apps\/api"[^]*id = "app"\npath = "apps\/api"[^]*path = "server\.js"/,
  );
});

test('at the top of a monorepo, init names the programs', async (t) => {
  const { code, err } = await (await shop(t)).init();
  assert.equal(code, 3);
  assert.match(err, /programs in apps\/api, apps\/web\n[^]*--repository apps\/api/);
});

test('init says when another binding has the port, unless a prefix tells them apart', async (t) => {
  const { init } = await shop(t);
  const api = ['--repository', 'apps/api', '--port', '8123', '--print'];
  assert.equal((await init('--repository', 'apps/web', '--port', '8123')).code, 0);
  const same = await init(...api);
  assert.deepEqual([same.code, /127\.0\.0\.1:8123 is bound twice/.test(same.out)], [1, true]);
  const apart = await init(...api, '--prefix', '/api', '--prefix', '/admin', '--strip-prefix');
  assert.deepEqual([apart.code, /prefixes = \["\/api", "\/admin"\]\nstrip_prefix = true/.test(apart.out)], [0, true]);
  assert.equal((await init(...api, '--prefix', '/api/')).code, 2);
});

test('the packages of a workspace are those that npm, Yarn or pnpm list', () => {
  const memberBy = (path: string, text: string): string | undefined =>
    findWorkspace(
      'js/apps/a',
      [],
      [
        { path, text },
        { path: 'js/apps/a/package.json', text: '{}' },
      ],
    )?.member;
  for (const workspaces of [['apps/*'], ['./apps/a/'], ['**'], { packages: ['apps/*'] }]) {
    assert.equal(memberBy('js/package.json', json({ workspaces })), 'apps/a', json(workspaces));
  }
  for (const workspaces of [['*'], ['apps/*', '!apps/a'], 'apps/*', null, [1]]) {
    assert.equal(memberBy('js/package.json', json({ workspaces })), undefined, json(workspaces));
  }
  for (const yaml of [
    "packages:\r\n  # all\r\n  - 'js/apps/*'\r\n",
    'a: b\npackages: [x, "js/**"]',
    'packages:\n- js/apps/a',
  ]) {
    assert.equal(memberBy('pnpm-workspace.yaml', yaml), 'js/apps/a', yaml);
  }
  assert.equal(memberBy('pnpm-workspace.yaml', 'packages:\n  - x\nignored:\n  - js/apps/a\n'), undefined);
  assert.equal(memberBy('package.json', '{'), undefined);
});
