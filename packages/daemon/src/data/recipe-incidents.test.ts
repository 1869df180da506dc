import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, type RecordStore } from '@idunn/kernel';
import { describeRecipeData, describeStrayDatabases } from './recipe-incidents.ts';

test('D1: the incident says where a crashed container’s data is, and how to keep or give up that path', async () => {
  const containerData = async () => ok([{ container: 'c1-kept', isKept: true, places: ['/app/uploads'] }]);
  const described = async (which: 'running' | 'kept'): Promise<string> =>
    JSON.stringify(await describeRecipeData({ containerData }, 'shop', which, []));
  assert.match(await described('kept'), /cp c1-kept:\/app\/uploads .*--accept drop:shop:\/app\/uploads/);
  assert.match(await described('running'), /\[\[state\.store\]\].*--accept drop:shop:\/app\/uploads/);
  assert.deepEqual(await describeRecipeData({ containerData: async () => ok([]) }, 'shop', 'kept', []), ok([]));
});

test('the live program of a service without a state is searched for databases, with its consents', async () => {
  const admitted = { plan: 'plan', release: 'release', document: { activation: 'live' } };
  const workload = {
    strayDatabases: async ({ accept }: { accept?: readonly string[] }, activation: string) => [
      `${activation} ${accept?.join()}`,
    ],
  };
  function found(state: object | null) {
    const plan = { schema: 'idunn.plan/v1', state, launch: {} };
    const store = { get: async () => ({ value: { admitted, plan } }) } as unknown as RecordStore;
    return describeStrayDatabases(store, workload, 'blog', ['no-backup:tmp']);
  }
  assert.deepEqual([await found(null), await found({})], [ok(['live no-backup:tmp']), ok([])]);
});

test('I10: a search that did not finish proves nothing, so it closes no incident', async () => {
  const admitted = { plan: 'plan', release: 'release', document: { activation: 'live' } };
  const plan = { schema: 'idunn.plan/v1', state: null, launch: {} };
  const store = { get: async () => ({ value: { admitted, plan } }) } as unknown as RecordStore;
  const found = await describeStrayDatabases(store, { strayDatabases: async () => null }, 'blog', []);
  assert.partialDeepStrictEqual(found, { ok: false, refusal: { code: 'evidence-unknown' } });
});
