import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { maintenanceEntries, whyNoMaintenance } from './maintenance.ts';

test('maintenance is refused while the region allows a version that would not keep it', () => {
  assert.deepEqual(
    [2, 3].map((floor) => whyNoMaintenance('shop', floor)?.code),
    ['versions-differ', undefined],
  );
});

test('a service that never was in maintenance has no entry, and an entry that is damaged is not applied', async () => {
  const keeper = { maintenanceOf: () => undefined, adoptMaintenance: async () => assert.fail() };
  const entries = maintenanceEntries(keeper, ['shop', 'docs'], { 'maintenance/shop': { text: '{}', strictness: 1 } });
  assert.deepEqual(
    entries.map(({ name, found }) => [name, found]),
    [['maintenance/shop', seen({ text: 'null', strictness: 0 })]],
  );
  await assert.rejects(async () => entries[0]?.replace('{}'), /since/);
});
