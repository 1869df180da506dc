import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runRegion } from './run.ts';
import { at, plain, type RegionScenario } from './scenario.ts';

const FROZEN = [at(6_000, 'freeze'), at(6_500, 'deploy')];

/** The members on which `shop` arrived while the faults lasted. The frozen release must never be deployed. */
async function arrivals(more: Partial<RegionScenario>): Promise<readonly string[]> {
  const scenario = plain({ faultsEndMs: 40_000, ...more });
  const { violations, losses, points, world } = await runRegion(scenario);
  assert.deepEqual([violations, losses], [[], 0]);
  for (const { point } of scenario.strikes) assert.ok(points.includes(String(point)), String(point));
  const facts = world.ledger.facts.filter(({ atMs }) => atMs > 6_000 && atMs < scenario.faultsEndMs);
  assert.ok(!facts.some(({ kind }) => kind === 'handover'));
  return facts.flatMap((fact) => (fact.kind === 'arrived' && fact.service === 'shop' ? fact.run.member : []));
}

test('a drain does not wait behind a frozen deployment, also if the daemon dies around the cancellation', async () => {
  const timeline = [...FROZEN, at(8_000, 'drain', 1)];
  assert.deepEqual(await arrivals({ timeline }), ['m2']);
  for (const point of ['before cancel for drain shop', 'after cancel for drain shop', 'before leave shop']) {
    assert.deepEqual(await arrivals({ timeline, strikes: [{ point, what: 'kill-daemon', forMs: 500 }] }), ['m2']);
  }
});

test('a frozen deployment of a server does not keep its app on a drained machine', async () => {
  const timeline = [...FROZEN.map((one) => ({ ...one, service: 'db' })), at(8_000, 'drain', 1)];
  assert.deepEqual(await arrivals({ timeline, services: { db: [1], shop: [1] }, beside: { shop: ['db'] } }), ['m2']);
});

test('a machine with a frozen deployment is empty before its lifecycle hook runs out', async () => {
  const group = { launched: 2, least: 2, events: [{ atMs: 20_000, what: 'retire', machine: 'm1' }] } as const;
  const scenario = { members: 3, timeline: FROZEN, group, hasDriver: true, faultsEndMs: 150_000 };
  assert.deepEqual(await arrivals(scenario), ['m2']);
});
