import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import type { RegionDeps } from './membership.ts';
import { RegionSlot } from './slot.ts';

/** Opens the slot of a daemon whose fleet.toml has no `[region]`. `plan`: what shop runs here. */
async function opened(plan: object | null) {
  const troubles: { detail: string }[] = [];
  const releaseStrayRouter = async (runsHere: (service: string) => Promise<boolean>) =>
    (await runsHere('shop')) ? refusal('region-missing', 'shop runs here.') : null;
  const records: Record<string, object | null> = {
    target: plan && { admitted: { incarnation: 'shop@1', document: { activation: 'one' } } },
    incarnation: { target: 'shop', plan: 'plan' },
    plan: { plan: { schema: 'idunn.plan/v1', ...plan } },
  };
  const store = { get: async ({ kind }: { kind: string }) => (records[kind] ? { value: records[kind] } : null) };
  const deps = {
    context: { store, fleet: { last: { fleet: {} } }, machine: { timers: { after: () => () => undefined } } },
    drivers: { hosts: { local: { region: { releaseStrayRouter } } } },
    engine: { reportRegion: (all: typeof troubles) => troubles.push(...all) },
  };
  await new RegionSlot(() => deps as unknown as RegionDeps).open();
  return troubles.map(({ detail }) => detail).join();
}

test('without [region], the daemon reports a service that still runs here as a service of one', async () => {
  assert.deepEqual([await opened(null), await opened({})], ['', '']);
  assert.match(await opened({ region: {} }), /shop runs here/);
});
