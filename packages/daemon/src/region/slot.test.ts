import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, refusal, refused } from '@idunn/kernel';
import type { RegionDeps } from './membership.ts';
import { RegionSlot } from './slot.ts';

/** Opens the slot of a daemon whose fleet.toml has no `[region]`. `plan`: what shop runs here. */
async function opened(isRouterInRegion: boolean, plan: object | null) {
  const [calls, troubles]: [string[], { detail: string }[]] = [[], []];
  const report = isRouterInRegion ? ok({ stamps: { shop: 1 } }) : refused(refusal('router-without-region', 'None.'));
  const call = async (op: string) => (calls.push(op) === 1 ? report : ok('left'));
  const records: Record<string, object | null> = {
    target: plan && { admitted: { incarnation: 'shop@1', document: { activation: 'one' } } },
    incarnation: { target: 'shop', plan: 'plan' },
    plan: { plan: { schema: 'idunn.plan/v1', ...plan } },
  };
  const store = { get: async ({ kind }: { kind: string }) => (records[kind] ? { value: records[kind] } : null) };
  const deps = {
    context: { store, fleet: { last: { fleet: {} } }, machine: { timers: { after: () => () => undefined } } },
    drivers: { hosts: { local: { drivers: { traffic: { router: { driver: { region: { call } } } } } } } },
    engine: { reportRegion: (all: typeof troubles) => troubles.push(...all) },
  };
  await new RegionSlot(() => deps as unknown as RegionDeps).open();
  return { hasLeft: calls.includes('region-leave'), said: troubles.map(({ detail }) => detail).join() };
}

test('the router leaves a region that was deleted from fleet.toml, unless a service of it runs here', async () => {
  assert.deepEqual(await opened(false, null), { hasLeft: false, said: '' });
  assert.deepEqual(await opened(true, null), { hasLeft: true, said: '' });
  assert.deepEqual(await opened(true, {}), { hasLeft: true, said: '' });
  const { hasLeft, said } = await opened(true, { region: {} });
  assert.equal(hasLeft, false);
  assert.match(said, /no \[region\], but shop runs here/);
});
