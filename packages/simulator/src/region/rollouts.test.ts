// The region's part in a split. `../region-rollouts.test.ts` has the real engine's part.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runRegion } from './run.ts';
import { at, plain, type RegionScenario } from './scenario.ts';

const SPLIT = at(6_000, 'split');

/** Where `shop` arrived, how often the split's release took over, and the claim at the end. */
async function script(more: Partial<RegionScenario>) {
  const scenario = plain({ faultsEndMs: 40_000, ...more });
  const { violations, points, world } = await runRegion(scenario);
  assert.deepEqual(violations, []);
  for (const { point } of scenario.strikes) assert.ok(points.includes(String(point)), String(point));
  const facts = world.ledger.facts.filter(({ atMs }) => atMs > SPLIT.atMs && atMs < scenario.faultsEndMs);
  const claim = world.store.claims.get('shop') ?? assert.fail('no claim');
  const launches = facts.flatMap((fact) => (fact.kind === 'launched' && fact.service === 'shop' ? [fact] : []));
  const promotions = facts.filter(({ kind }) => kind === 'handover').length;
  if (promotions === 0) for (const { release } of launches) assert.equal(release, claim.release, 'I14');
  const arrivals = facts.flatMap((fact) => (fact.kind === 'arrived' && fact.service === 'shop' ? fact.run.member : []));
  return { arrivals, promotions, endedBy: claim.rollout?.endedBy, claim };
}

test('a drain aborts a split and says so, also if the daemon dies around that', async () => {
  const timeline = [SPLIT, at(9_000, 'drain', 1)];
  const points = ['before cancel for drain shop', 'after cancel for drain shop', 'before leave shop'];
  for (const strikes of [[], ...points.map((point) => [{ point, what: 'kill-daemon', forMs: 500 } as const])]) {
    const { arrivals, promotions, endedBy } = await script({ timeline, strikes });
    assert.deepEqual([arrivals, promotions, endedBy], [['m2'], 0, 'drain']);
  }
});

test('a split that has outlasted a reboot does not keep a drain waiting', async () => {
  const timeline = [SPLIT, at(9_000, 'reboot', 1, 1_000), at(20_000, 'drain', 1)];
  const { arrivals, endedBy } = await script({ timeline });
  assert.deepEqual([arrivals, endedBy], [['m2'], 'drain']);
});

test('I14: a taker starts the old release, and the claim says what became of the split', async () => {
  const timeline = [SPLIT, at(12_000, 'power-cut', 1)];
  const { arrivals, promotions, endedBy } = await script({ timeline, hasDriver: true, faultsEndMs: 120_000 });
  assert.deepEqual([arrivals, promotions, endedBy], [['m2'], 0, 'failover']);
});

test('a move leaves a split alone, and a promotion takes it out of the claim', async () => {
  const { arrivals, promotions, claim } = await script({
    timeline: [SPLIT, at(9_000, 'move'), at(20_000, 'promote')],
  });
  assert.deepEqual([arrivals, promotions, claim.rollout], [[], 1, undefined]);
});

test('a promotion that races with a drain breaks no promise', async () => {
  for (let atMs = 9_000; atMs < 13_000; atMs += 500) {
    const { arrivals, promotions, endedBy } = await script({
      timeline: [SPLIT, at(9_000, 'drain', 1), at(atMs, 'promote', 1)],
    });
    assert.deepEqual([arrivals, endedBy], [['m2'], promotions === 0 ? 'drain' : undefined]);
  }
});

test('a region that allows an older member begins no split', async () => {
  const { promotions, claim } = await script({ floor: 3, timeline: [SPLIT, at(9_000, 'promote')] });
  assert.deepEqual([promotions, claim.rollout], [0, undefined]);
});
