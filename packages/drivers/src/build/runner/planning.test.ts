import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporary } from '../git/testing/repository.ts';
import { app } from './testing/app.ts';
import { appRepository, bench, bindingText, never, RECIPE, refusalOf } from './testing/fleet.ts';

test('F1: whatever can refuse is asked before the origin is', async (context) => {
  const { repository, first } = await appRepository(join(await temporary(context), 'origin'));
  const good = bindingText(repository.path, first);
  const { release, calls, fleet } = await bench(context, {
    bindings: {
      app: bindingText('https://git.invalid/app.git', first).replace(
        /\[interpreter.node\]\npath = .*/,
        '[interpreter.node]\npath = "/nowhere/node"',
      ),
      far: good.replace('target = "app"', 'target = "far"\nnode = "elsewhere"'),
    },
  });
  const code = async (target: string, ref?: string): Promise<string> =>
    refusalOf(await release.plan({ target, ...(ref === undefined ? {} : { ref }) }, never())).code;
  assert.equal(await code('app'), 'host-program-missing');
  assert.equal(await code('far'), 'node-mismatch');
  assert.equal(await code('nobody'), 'target-unknown');
  for (const ref of ['refs/heads/other', '--upload-pack=x', 'HEAD~1', first.slice(0, 6)]) {
    assert.equal(await code('app', ref), 'ref-not-admitted');
  }
  assert.equal(calls.resolve, 0);
  await assert.rejects(readdir(fleet.directories.cache), { code: 'ENOENT' });
});

test('a ref may be the admitted one, its short name, or a full commit that it contains', async (context) => {
  const { plan, repository, first } = await app(context);
  await repository.write('server.js', 'two');
  const second = await repository.commit('second');
  assert.equal((await plan('main')).source.commit, second);
  assert.equal((await plan('refs/heads/main')).source.commit, second);
  const pinned = (await plan(first)).source;
  assert.deepEqual([pinned.commit, pinned.selection], [first, 'pinned-object']);
});

test('the faults of a committed recipe are refused at planning, with their lines', async (context) => {
  const { repository, release } = await app(context);
  await repository.write(
    'deployment/idunn/recipe.toml',
    `${RECIPE}shell = true\n[[dependency]]\nkind = "required"\ncapability = "c"\nschema = "c/1"\nweak = true\n`,
  );
  await repository.commit('broken');
  const refusal = refusalOf(await release.plan({ target: 'app' }, never()));
  const faults = (refusal.detail as { faults: { code: string; file: string; line: number }[] }).faults;
  assert.deepEqual(
    faults.map(({ code, file, line }) => `${file}:${line} ${code}`),
    ['deployment/idunn/recipe.toml:24 unknown-field', 'deployment/idunn/recipe.toml:29 unknown-field'],
  );
});
