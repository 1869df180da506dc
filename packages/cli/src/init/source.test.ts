import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { git, idunn, repository, scratch } from '../testing/repository.ts';

test('init writes a valid binding without an origin, and says how a private one is named', async (t) => {
  const root = await scratch(t);
  const shop = await repository(join(root, 'shop'), { 'server.js': '' });
  const init = async (...words: string[]): Promise<string> => {
    const start = ['--', 'node', 'server.js', '{port}'];
    const { code, out, err } = await idunn(shop, [
      'init',
      '--fleet',
      join(root, 'fleet'),
      '--print',
      ...words,
      ...start,
    ]);
    assert.equal(code, 0, out + err);
    return out;
  };
  assert.match(await init('--push'), /^\[source\]\npush = true\n#.*\nminimum_revision[^]*up shop --from \.$/m);
  git(shop, 'remote', 'add', 'origin', 'git@example.org:acme/shop.git');
  assert.match(await init(), /# +origin = "git@example.org:acme\/shop.git"\n# +deploy_key = .*secret keygen shop/);
  git(shop, 'remote', 'set-url', 'origin', 'https://ada:a-token@example.org/shop.git');
  assert.match(await init(), /# +origin = "https:\/\/example.org\/shop.git"\n# +token = /);
});
