import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TransactionView } from '@idunn/authority';
import { describeMigration } from '@idunn/client/database-words';
import { migrationOf } from './migration.ts';

async function described(more: object | null, pause?: object): Promise<string | null> {
  const migration = more && { from: 'shop/1', to: 'shop/1', step: 'proven', expectedGapMs: 800, ...more };
  const view = { result: { migration: migration ?? undefined, pause } } as unknown as TransactionView;
  const found = await migrationOf({ engine: { transaction: () => Promise.resolve(view) } }, 'tx');
  return found && describeMigration(found).replace('Migration: ', '');
}

test('a migration is described only as far as it was tried', async () => {
  const adds = { changes: ['adds orders.coupon'], breaksOld: [] };
  const drops = { changes: ['drops orders.note'], breaksOld: ['orders.note is gone'] };
  assert.equal(await described(null), null);
  assert.equal(await described({ database: { changes: [], breaksOld: [] }, overlap: true }), null);
  assert.equal(await described({ database: adds, overlap: true }), 'old version survives it; no pause');
  assert.equal(await described({ database: adds }), 'old version not tried; expected pause 800 ms');
  const unshared = { ...adds, unshared: 'shop.db is not in WAL mode' };
  assert.equal(await described({ database: unshared }), 'old version not tried; expected pause 800 ms');
  assert.equal(
    await described({ database: drops }, { expectedMs: 1_500 }),
    'old version must stop first; expected pause 1.50 s',
  );
  assert.equal(await described({ to: 'shop/2' }), 'old version not tried; expected pause 800 ms');
  const unrehearsed = { step: 'planned', expectedGapMs: null };
  assert.equal(await described({ ...unrehearsed, to: 'shop/2' }), 'old version not tried; pause not measured');
  assert.equal(await described(unrehearsed), null);
});
