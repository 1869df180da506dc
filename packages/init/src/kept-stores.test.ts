import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storesIn, withKeptStores } from './kept-stores.ts';
import { proposedFor } from './testing/proposed.ts';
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
