import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { describeRecipeData } from './recipe-incidents.ts';

test('D1: the incident says where a crashed container’s data is, and how to keep or give up that path', async () => {
  const containerData = async () => ok([{ container: 'c1-kept', isKept: true, places: ['/app/uploads'] }]);
  const described = async (which: 'running' | 'kept'): Promise<string> =>
    JSON.stringify(await describeRecipeData({ containerData }, 'shop', which, []));
  assert.match(await described('kept'), /cp c1-kept:\/app\/uploads .*--accept drop:shop:\/app\/uploads/);
  assert.match(await described('running'), /\[\[state\.store\]\].*--accept drop:shop:\/app\/uploads/);
  assert.deepEqual(await describeRecipeData({ containerData: async () => ok([]) }, 'shop', 'kept', []), ok([]));
});
