import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answered, type StoredBackup, type TargetRecovery } from '@idunn/client';
import type { Context } from '../context.ts';
import { bringBack } from './bring-back.ts';

const context = {
  environment: { nowMs: () => Date.parse('2027-01-01T05:00:00Z') },
  client: { status: async () => answered({ targets: [] }) },
} as unknown as Context;
const SHOP: TargetRecovery = {
  target: 'shop',
  fault: null,
  wasUp: false,
  commit: null,
  machine: null,
  isInRegion: false,
  state: null,
  repository: null,
};
const resultOf = async (recovery: TargetRecovery) =>
  (await bringBack(context, [recovery], { fetch: () => assert.fail(), prepareServer: () => assert.fail() }))[0] ??
  assert.fail();

test('a target whose binding has a fault has failed', async () => {
  const { outcome, note } = await resultOf({ ...SHOP, fault: 'shop.toml:3: unknown key' });
  assert.equal(outcome, 'failed');
  assert.match(note ?? '', /shop.toml:3: unknown key/);
});

test('a disk that is kept names the backup that is not restored, its age, and how to take it', async () => {
  const backup = { name: 'shop_3.tar.gz', takenAt: '2027-01-01T03:00:00.000Z' } as StoredBackup;
  const { note } = await resultOf({ ...SHOP, state: { root: '/srv/shop', isClaimed: true, backup } });
  assert.match(note ?? '', /03:00:00 UTC \(2 ?h.* ago\) was not restored.*idunn offsite fetch shop_3.tar.gz/);
});

test('no backup is loaded while the server of its database does not run', async () => {
  const state = { root: '/srv/shop', isClaimed: true, isOutdated: true as const, backup: {} as StoredBackup };
  const { outcome, note } = await resultOf({ ...SHOP, state, hasDatabase: true, databaseIn: 'shop-postgres' });
  assert.equal(outcome, 'failed');
  assert.match(note ?? '', /shop-postgres does not run/);
});

test('a sibling does not start on the empty server of an app whose data is not back', async () => {
  const lost = { ...SHOP, wasUp: true, state: { root: '/srv/shop', isClaimed: false, backup: null } };
  const sibling = { ...SHOP, target: 'shop-api', wasUp: true, needsDataOf: ['shop'] };
  const started = async (app: TargetRecovery) => {
    const targets: string[] = [];
    const command = async ({ target }: { target: string }) => {
      targets.push(target);
      return { ok: false, refusal: { code: 'providers-needed' } };
    };
    const environment = { freshId: () => 'op' };
    const here = { environment, client: { ...context.client, command } } as unknown as Context;
    const both = [sibling, app].map((one) => ({ ...one, commit: 'a1' }));
    const [result] = await bringBack(here, both, { fetch: () => assert.fail(), prepareServer: () => assert.fail() });
    return { targets, result };
  };
  for (const app of [lost, { ...lost, databaseIn: 'shop-postgres' }, { ...lost, fault: 'shop.toml:3: unknown key' }]) {
    const { targets, result } = await started(app);
    assert.deepEqual([targets, result?.outcome], [[], 'failed']);
    assert.match(result?.note ?? '', /waits for the data of shop\./);
  }
  assert.deepEqual((await started({ ...SHOP, state: { ...lost.state, isClaimed: true } })).targets, ['shop-api']);
});

test('a repeat says that a service with an open incident serves', async () => {
  const client = { status: async () => answered({ targets: [{ target: 'shop', health: 'degraded', admitted: {} }] }) };
  const steps = { fetch: () => assert.fail(), prepareServer: () => assert.fail() };
  const [result] = await bringBack({ client } as unknown as Context, [SHOP], steps);
  assert.equal(result?.outcome, 'serving');
});
