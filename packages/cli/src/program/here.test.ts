import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { run } from '../run.ts';
import { repository, writeAll } from '../testing/repository.ts';
import { RECEIPT, stage } from '../testing/stage.ts';

const RECIPE = 'deployment/idunn/recipe.toml';
const recipeOf = (target: string): string => `schema = "idunn.recipe/v1"\ntarget = "${target}"\n`;

async function inRepository(t: TestContext, files: Record<string, string>) {
  const staged = await stage(t, { 'POST /v1/commands': RECEIPT });
  const top = await repository(join(staged.fleet, 'my shop'), files);
  /** The target that the daemon was asked about, or what the command said instead. */
  const typed = async (directory: string, ...words: string[]): Promise<string> => {
    staged.asked.length = staged.err.length = 0;
    const code = await run(staged.environment(words, { directory: join(top, directory) }));
    // `up` first opens a checkpoint, and asks whether the service has ever been live and what it lacks on its machine.
    const isPreparation = (what: string): boolean =>
      /^(?:GET \/v1\/status|POST \/v1\/(?:machines\/prepare|.*\/checkpoint))/.test(what);
    const asked = staged.asked.find(({ what }) => words[0] !== 'up' || !isPreparation(what));
    return asked === undefined ? `${code} ${staged.err.join('')}` : JSON.stringify(asked);
  };
  return { ...staged, top, typed };
}

test('the everyday commands take their target from the recipe, also in a subdirectory', async (t) => {
  const { typed } = await inRepository(t, {
    [RECIPE]: `\uFEFF${recipeOf('shop').replaceAll('\n', '\r\n')}`,
    'a/b/c': '',
  });
  for (const words of [['up', '--detach'], ['restart', '--detach'], ['rollback', '--detach'], ['plan'], ['logs']]) {
    assert.match(await typed('a/b', ...words), /["/=]shop\b/, words.join(' '));
  }
  for (const words of ['env set A=b', 'env unset A', 'env list', 'maintenance on']) {
    assert.match(await typed('.', ...words.split(' ')), /targets\/shop\//, words);
  }
  assert.match(await typed('.', 'env', 'set', 'other', 'A=b'), /targets\/other\//);
  assert.match(await typed('.', 'env', 'unset', 'other'), /^2 error: missing required argument 'names'/);
  assert.match(await typed('.', 'stop'), /^2 error: unknown command 'stop'\n\(Did you mean idunn down SERVICE\?\)/);
  assert.match(await typed('.', 'up', 'other', '--detach'), /"target":"other"/);
  assert.match(await typed('..', 'up', '--from', 'my shop'), /targets\/shop\/pushes/);
});

test('in a monorepo the nearest recipe counts, and several candidates are named', async (t) => {
  const { typed } = await inRepository(t, {
    [`apps/web/${RECIPE}`]: recipeOf('web'),
    [`services/api/${RECIPE}`]: recipeOf('api'),
    [`node_modules/x/${RECIPE}`]: recipeOf('x'),
    'apps/web/src/a': '',
    'docs/a': '',
  });
  assert.match(await typed('apps/web/src', 'up', '--detach'), /"target":"web"/);
  assert.match(await typed('services', 'up', '--detach'), /"target":"api"/);
  for (const directory of ['.', 'docs']) {
    assert.match(await typed(directory, 'up'), /^2 .*has recipes for api, web\. Name one: idunn up api\n/);
  }
});

test('a second recipe beside the first is a candidate, so that production is never guessed', async (t) => {
  const files = { [RECIPE]: recipeOf('shop'), 'deployment/idunn/staging.toml': recipeOf('shop-staging') };
  const { typed } = await inRepository(t, { ...files, 'deployment/idunn/other.toml': 'target = "none"' });
  assert.match(await typed('.', 'restart'), /^2 .*recipes for shop, shop-staging\./);
});

test('without a usable recipe it stays a usage error, which says why', async (t) => {
  const { typed, top } = await inRepository(t, { 'a.js': '' });
  assert.match(await typed('.', 'up'), /^2 error: missing required argument .*idunn init sets up/);
  await writeAll(top, { [RECIPE]: 'target = ' });
  assert.match(await typed('.', 'up'), /^2 .*recipe\.toml:1:/);
  await writeAll(top, { [RECIPE]: recipeOf('../x') });
  assert.match(await typed('.', 'logs'), /^2 .*has no valid line target/);
});

test('at a terminal the changes of the repository at hand are named, wherever the origin is', async (t) => {
  const { environment, err, top } = await inRepository(t, { [RECIPE]: recipeOf('ghostlight'), 'a.js': '1' });
  await writeAll(top, { 'a.js': '2' });
  const said = async (terminal: boolean, ...words: string[]): Promise<string> => {
    const base = environment(['up', ...words, '--detach'], { directory: top });
    await run({ ...base, err: { ...base.err, terminal } });
    return err.splice(0).join('');
  };
  assert.match(await said(true), /Not committed, so no part of this build: a\.js\./);
  assert.doesNotMatch(await said(true, 'other'), /Not committed/);
  assert.doesNotMatch(await said(false), /Not committed/);
});
