import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storesIn, withKeptSettings, withKeptStores } from './kept-stores.ts';
import { IMAGE, proposed } from './testing/declared.ts';
import { proposedFor, variableOf } from './testing/proposed.ts';
import { mergedText } from './write/merge.ts';
import { recipeText } from './write/recipe.ts';

test('a database that an earlier init kept alone does not move into its directory', () => {
  const proposal = proposedFor({ 'app.py': 'import sqlite3\nsqlite3.connect("data/shop.db")\nHTTPServer(' });
  assert.ok(proposal.stores.some(({ mount }) => mount === 'data'));
  const old = [{ id: 'data', kind: 'sqlite', path: 'shop.db', mount: 'data/shop.db' }] as const;
  const recipe = recipeText({ ...proposal, stores: old }, '');
  const merged = mergedText(recipe, null, recipeText(withKeptStores(proposal, old), ''), () => false);
  assert.deepEqual(storesIn(merged ?? ''), old);
  assert.equal(withKeptStores(proposal, proposal.stores), proposal);
});

test('an image keeps all that an earlier init took from its code', async () => {
  const old = [{ id: 'data', kind: 'sqlite', path: 'shop.db' }] as const;
  const recipe = '[service]\nimage = {}\n[release_command]\nargs = ["migrate"]';
  const binding = `[environment]
# a.js would make it true
DEBUG = "false"
# as in compose.yml
GONE = "1"
DB = { slot = "state-path:data" }
JWT_SECRET = { secret = "JWT_SECRET" }
[secret.JWT_SECRET]
generate = true`;
  const proposal = await proposed({
    Dockerfile: IMAGE,
    'package.json': '{"scripts":{"migrate":"node up.js"}}',
    'server.js': 'process.env.JWT_SECRET',
  });
  const kept = withKeptSettings(withKeptStores(proposal, old), recipe, binding);
  assert.ok(kept.kind === 'dockerfile' && !kept.doubts.some(({ isUnsafe }) => isUnsafe));
  assert.deepEqual(
    [kept.stores, variableOf(kept, 'DB'), variableOf(kept, 'JWT_SECRET')],
    [old, '{state-path:data}', 'generated'],
  );
  assert.deepEqual(
    [variableOf(kept, 'DEBUG'), variableOf(kept, 'GONE'), kept.asked, kept.releaseCommand?.args],
    ['false', undefined, [], ['migrate']],
  );
});
