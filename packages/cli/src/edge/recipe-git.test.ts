import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmod } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { git, repository, scratch, writeAll } from '../testing/repository.ts';
import type { Environment } from './environment.ts';
import { recipeGit } from './recipe-git.ts';

const as = (root: boolean) => ({ root, variable: (name: string) => process.env[name] }) as Environment;

test('a commit takes only the recipe, even an ignored one, and leaves what is staged or changed', async (t) => {
  const top = await repository(await scratch(t), { '.gitignore': '*.toml', 'web/a': '1', b: '1' });
  await writeAll(top, { 'web/a': '2', added: '' });
  git(top, 'add', '--all');
  await writeAll(top, { 'web/a': '3', b: '2', untracked: '', 'web/recipe.toml': 'one' });
  const work = () => [git(top, 'status', '--porcelain'), git(top, 'diff'), git(top, 'diff', '--cached')];
  const before = work();
  const own = await recipeGit(as(false), join(top, 'web'));
  assert.equal(await own.isCommitted('recipe.toml'), false);
  assert.deepEqual(await own.commit(['recipe.toml'], 'Deploy'), { ok: true, value: git(top, 'rev-parse', 'HEAD') });
  assert.equal(git(top, 'show', '--name-only', '--format='), 'web/recipe.toml');
  assert.equal(await own.isCommitted('recipe.toml'), true);
  assert.deepEqual(work(), before);
});

test('a hook that refuses is quoted, and a staged recipe does not count as committed', async (t) => {
  const top = await repository(await scratch(t), { 'recipe.toml': 'one' });
  await writeAll(top, { 'recipe.toml': 'two', '.git/hooks/pre-commit': '#!/bin/sh\necho not on main; exit 1' });
  await chmod(join(top, '.git/hooks/pre-commit'), 0o755);
  const own = await recipeGit(as(false), top);
  assert.match(JSON.stringify(await own.commit(['recipe.toml'], 'Deploy')), /not on main.*Commit recipe.toml yourself/);
  assert.equal(await own.isCommitted('recipe.toml'), false);
});

test('root commits as the owner, who need have no identity', {
  skip: process.getuid?.() !== 0 && 'it needs root',
}, async (t) => {
  const top = await repository(await scratch(t), { a: '' });
  await writeAll(top, { 'recipe.toml': 'one' });
  execFileSync('chown', ['-R', '65534:65534', top]);
  assert.partialDeepStrictEqual(await (await recipeGit(as(true), top)).commit(['recipe.toml'], 'Deploy'), { ok: true });
  assert.equal(execFileSync('find', [top, '-uid', '0'], { encoding: 'utf8' }), '');
});
