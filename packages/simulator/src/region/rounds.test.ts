// The region's promises for data that is copied in rounds, as a Compose project's is.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runRegion } from './run.ts';
import { at, FAIR, FOR_EVER_MS, plain, type RegionScenario, scenarioOf } from './scenario.ts';

const SEEDS = Number(process.env['IDUNN_TEST_RUNS'] ?? 8);
const ROUND_MS = 60_000;
const ROUNDS = { roundMs: ROUND_MS, copiersOutlive: false };
const backgroundFaults = { ...FAIR, ...ROUNDS };

/** Each deployment of a project takes a snapshot, and so pins the copy like a migration. */
function inRounds(scenario: RegionScenario): RegionScenario {
  const pinning = <Event extends { what: string }>(event: Event): Event =>
    event.what === 'deploy' ? { ...event, what: 'migrate' } : event;
  const [timeline, strikes] = [scenario.timeline.map(pinning), scenario.strikes.map(pinning)];
  return { ...scenario, backgroundFaults: { ...scenario.backgroundFaults, ...ROUNDS }, timeline, strikes };
}

test('R1 to R11 hold through moves, failovers and losses', async () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const report = await runRegion(inRounds(scenarioOf(seed)));
    assert.deepEqual(report.violations, [], `seed ${seed}`);
    for (const what of ['moves', 'failovers', 'losses'] as const) if (report[what] > 0) seen.add(what);
  }
  assert.equal(seen.size, 3, [...seen].join());
});

test('a move does not wait for the next round, and loses nothing', async () => {
  const { violations, world, losses } = await runRegion(plain({ backgroundFaults, timeline: [at(10_000, 'move')] }));
  const released = world.ledger.facts.find((fact) => fact.kind === 'claim' && fact.claim.home === null);
  assert.deepEqual([violations, losses], [[], 0]);
  assert.ok((released?.atMs ?? Infinity) < ROUND_MS / 2, `released at ${released?.atMs} ms`);
});

test('a failover loses what was written since the last round, and the claim says so', async () => {
  const scenario = plain({
    backgroundFaults,
    timeline: [at(100_000, 'power-cut')],
    hasDriver: true,
    faultsEndMs: 145_000,
  });
  const { violations, world } = await runRegion(scenario);
  const fromMs = world.store.claims.get('shop')?.losses[0]?.fromMs ?? 0;
  const lastWrite = world.ledger.facts.findLast((fact) => fact.kind === 'wrote' && fact.atMs <= 100_000);
  const lostMs = lastWrite?.kind === 'wrote' ? lastWrite.wallMs - fromMs : 0;
  assert.deepEqual(violations, []);
  assert.ok(lostMs > 20_000 && lostMs < ROUND_MS, `${lostMs} ms`);
});

for (const [command, from] of [
  ['move', 'before leave shop'],
  ['migrate', 'before pin shop'],
] as const)
  test(`${command}: every promise is kept after a death or a power cut at each point`, async () => {
    const scenario = plain({ backgroundFaults, timeline: [at(5_000, command)], faultsEndMs: 20_000 });
    const { points } = await runRegion(scenario);
    assert.ok(points.includes(from));
    for (let point = points.indexOf(from) + 1; point <= points.length; point += 1)
      for (const what of ['kill-daemon', 'power-cut'] as const) {
        const forMs = what === 'power-cut' ? FOR_EVER_MS : 500;
        const { violations } = await runRegion({ ...scenario, strikes: [{ point, what, forMs }] });
        assert.deepEqual(violations, [], `${what} at point ${point}, ${points[point - 1]}`);
      }
  });
