import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Facts } from '../facts.ts';
import { npmSteps } from '../stacks/node/steps.ts';
import { pip } from '../stacks/python/pip.ts';
import { START_DEFAULTS } from './started.ts';

const factsOf = (files: Readonly<Record<string, string>>): Facts => ({
  repository: '/app',
  prefix: '',
  commit: '0'.repeat(40),
  ref: 'refs/heads/main',
  remote: null,
  tracked: Object.keys(files),
  untracked: [],
  texts: Object.entries(files).map(([path, text]) => ({ path, text })),
  programs: {},
  network: [],
  controlGroups: true,
});

const npm = (manifest: object, files: Readonly<Record<string, string>> = { 'package-lock.json': '{}' }) =>
  npmSteps(factsOf({ 'package.json': JSON.stringify({ dependencies: { ws: '^8' }, ...manifest }), ...files }));

test('npm ci is cached by its manifest, lockfile and settings', () => {
  assert.deepEqual(npm({ scripts: { build: 'tsc' }, overrides: { a: '$a' } }).steps[0]?.cache, {
    inputs: ['package.json', 'package-lock.json', 'npm-shrinkwrap.json', '.npmrc'],
    outputs: ['node_modules'],
  });
  assert.ok(npm({}, { 'yarn.lock': '' }).steps[0]?.cache?.inputs.includes('yarn.lock'));
});

test('an installation that may read the source is not cached, and init says why', () => {
  for (const [{ steps, guesses }, why] of [
    [npm({ scripts: { postinstall: 'patch-package' } }), /scripts\.postinstall/],
    [npm({ scripts: { prepare: 'tsc' } }), /scripts\.prepare/],
    [npm({ workspaces: ['web'] }), /workspaces/],
    [npm({ optionalDependencies: { own: 'file:vendor/own' } }), /local path/],
    [npm({ overrides: { ws: { own: '../own' } } }), /local path/],
    [npm({ dependencies: { '@prisma/client': '6' } }), /@prisma\/client/],
    [npm({}, { 'package-lock.json': '{}', 'binding.gyp': '{}' }), /binding\.gyp/],
    [npm({}, { 'pnpm-lock.yaml': '' }), /pnpm/],
    [npm({ resolutions: { ws: 'link:ws' } }, { 'yarn.lock': '' }), /local path/],
    [npm({}, { 'yarn.lock': '', '.yarnrc.yml': '' }), /settings of Yarn/],
    [npm({ scripts: { build: 'tsc' }, devDependencies: { typescript: '6' } }, { 'yarn.lock': '' }), /prune/],
    [npm({}, {}), /no lockfile/],
  ] as const) {
    assert.equal(steps[0]?.cache, undefined, why.source);
    assert.match(guesses.find(({ what }) => what.includes('anew'))?.because ?? '', why);
  }
});

test('pip install is cached only where every requirement is an exact version', () => {
  const service = { artifact: 'app', path: 'app.py', interpreter: 'python3' };
  const commands = [{ ...START_DEFAULTS, service, args: [], language: 'python' }] as const;
  const cacheOf = (text: string) =>
    pip.build(factsOf({ 'requirements.txt': text }), { commands, keepsDevelopmentPackages: false, tests: false })
      .steps[0]?.cache;
  const pinned =
    '# all\r\nflask==3.1.0 \\\r\n  --hash=sha256:00\r\nuvicorn[standard] == 0.30 ; os_name == "posix" # why\r\n';
  assert.deepEqual(cacheOf(pinned), { inputs: ['requirements.txt'], outputs: ['packages'] });
  for (const line of ['jinja2', 'jinja2>=3', 'jinja2==3.*', '-r base.txt', '-e .', './lib', 'a @ git+https://a/b']) {
    assert.equal(cacheOf(`flask==3.1.0\n${line}\n`), undefined, line);
  }
});
