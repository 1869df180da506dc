import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Backups } from '@idunn/client';
import { ok } from '@idunn/kernel';
import { FakeEngine, fakeParts } from '../../testing/fake-deps.ts';
import { withBackupPath } from './own-backup.ts';

test('an id finds only a backup whose manifest names this service and this fleet', async () => {
  const fake = fakeParts(new FakeEngine());
  const { fleet } = await fake.version();
  const backups = [
    { file: '/kept/shop_own', target: 'shop', fleet },
    { file: '/kept/shop_renamed', target: 'blog', fleet },
    { file: '/kept/shop_staging', target: 'shop', fleet: 'staging' },
  ];
  const parts = { ...fake, backups: { ...fake.backups, list: async () => ok({ backups } as Backups) } };
  const find = async (file: string): Promise<string> => {
    const found = await withBackupPath(parts, { target: 'shop', file });
    return found.ok ? found.value.file : found.refusal.code;
  };
  assert.equal(await find('shop_own'), '/kept/shop_own');
  assert.equal(await find('/elsewhere/dump.sql'), '/elsewhere/dump.sql');
  for (const id of ['shop_renamed', 'shop_staging', 'shop_gone']) assert.equal(await find(id), 'backup-unreadable');
});
