import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dice } from '../seed.ts';
import { type RegionRunReport, runRegion } from './run.ts';
import { at, FIRST_FAULT_MS, plain, type RegionScenario, type RegionTimedEvent, scenarioOf } from './scenario.ts';

const ASLEEP_MS = 9_000;

const asleepDuring = (faultsEndMs: number, ...timeline: readonly RegionTimedEvent[]): RegionScenario =>
  plain({ members: 3, timeline: [at(ASLEEP_MS, 'sleep'), ...timeline], faultsEndMs });

/** What happened from the sleep until the faults stopped. After that, a request wakes the service. */
function whileAsleep({ violations, world }: RegionRunReport, { faultsEndMs }: RegionScenario) {
  const facts = world.ledger.facts.filter(({ atMs }) => atMs > ASLEEP_MS && atMs < faultsEndMs);
  const claim = facts.findLast((fact) => fact.kind === 'claim')?.claim;
  const starts = facts.filter(({ kind }) => kind === 'launched').length;
  return { violations, starts, hasMoved: claim?.settled === true && claim.stamp > 1 };
}

const UNWOKEN = { violations: [], starts: 0, hasMoved: true };

test('a service that sleeps moves twice, is drained, and fails over without a start', async () => {
  for (const timeline of [
    [at(10_000, 'move'), at(20_000, 'move')],
    [at(10_000, 'drain')],
    [at(12_000, 'power-cut')],
    [at(10_000, 'move'), at(18_000, 'reboot', 'home', 500), at(25_000, 'power-cut')],
    [at(10_000, 'no-flush', 'home', 8_000), at(10_000, 'move')],
  ]) {
    const scenario = asleepDuring(70_000, ...timeline);
    assert.deepEqual(whileAsleep(await runRegion(scenario), scenario), UNWOKEN, JSON.stringify(timeline));
  }
});

test('it stays asleep if a daemon dies or a machine boots at any point of its move', async () => {
  const scenario = asleepDuring(25_000, at(10_000, 'move'));
  const { points } = await runRegion(scenario);
  const [first, last] = [points.indexOf('before leave shop'), points.indexOf('after arrive shop')];
  assert.ok(first > 0 && last > first);
  for (const what of ['kill-daemon', 'reboot'] as const) {
    for (let point = first - 2; point <= last + 6; point += 1) {
      const report = await runRegion({ ...scenario, strikes: [{ point, what, forMs: 500 }] });
      assert.deepEqual(whileAsleep(report, scenario), UNWOKEN, `${what} at ${points[point - 1]}`);
    }
  }
});

test('a new home on which the wake fails gives the service back', async () => {
  const scenario = {
    ...asleepDuring(700_000, at(10_000, 'move'), at(20_000, 'never-ready', 2), at(21_000, 'wake')),
    members: 2,
  };
  const { violations, world } = await runRegion(scenario);
  const arrivals = world.ledger.facts.filter((fact) => fact.kind === 'arrived' && fact.atMs < scenario.faultsEndMs);
  assert.deepEqual(
    [violations, arrivals.map((fact) => 'run' in fact && fact.run.member)],
    [[], [world.machines[0]?.name]],
  );
});

test('an app and its server move asleep, and a server that fell asleep behind its app arrives awake', async () => {
  const set = { services: { db: [1], shop: [1] }, beside: { shop: ['db'] } };
  const serverSleeps = { ...at(ASLEEP_MS, 'sleep'), service: 'db' };
  const both = { ...asleepDuring(30_000, serverSleeps, at(10_000, 'move')), ...set };
  assert.deepEqual(whileAsleep(await runRegion(both), both), UNWOKEN);
  const onlyServer = { ...both, timeline: both.timeline.slice(1) };
  assert.deepEqual(whileAsleep(await runRegion(onlyServer), onlyServer), { ...UNWOKEN, starts: 2 });
});

test('in a region of format 3, a move wakes it', async () => {
  const scenario = { ...asleepDuring(30_000, at(10_000, 'move')), floor: 3 };
  assert.deepEqual(whileAsleep(await runRegion(scenario), scenario), { ...UNWOKEN, starts: 1 });
});

test('the first seeds keep every promise while services fall asleep and wake', async () => {
  for (let seed = 1; seed <= Number(process.env['IDUNN_SLEEP_SEEDS'] ?? 6); seed += 1) {
    const [scenario, roll] = [scenarioOf(seed), dice(seed)];
    const naps = Array.from({ length: 12 }, () => ({
      ...at(roll.between(FIRST_FAULT_MS + 4_000, scenario.faultsEndMs), roll.pick(['sleep', 'sleep', 'wake'] as const)),
      service: roll.pick(Object.keys(scenario.services)),
    }));
    const server = seed % 3 === 0 && ({ server: 'silence' } as const);
    const { violations } = await runRegion({ ...scenario, ...server, timeline: [...scenario.timeline, ...naps] });
    assert.deepEqual(violations, [], `seed ${seed}`);
  }
});
