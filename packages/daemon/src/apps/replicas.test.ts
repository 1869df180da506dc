import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RecordReader } from '../core/records.ts';
import { admittedSecrets } from './replicas.ts';

const planWith = (name: string) => ({
  plan: { schema: 'idunn.plan/v1', launch: { program: {}, secrets: [{ name }] } },
});

test('a secret is in use while a replica that has not followed needs it', async () => {
  const records: Record<string, unknown> = {
    web: { admitted: { plan: 'new' }, scale: { highest: 3 } },
    'web~2': { admitted: { plan: 'new' } },
    'web~3': { admitted: { plan: 'old' } },
    new: planWith('new-token'),
    old: planWith('old-token'),
  };
  const store = { get: async ({ id }: { id: string }) => ({ value: records[id] }) } as unknown as RecordReader;
  assert.deepEqual(await admittedSecrets(store, 'web'), [{ name: 'new-token' }, { name: 'old-token' }]);
});
