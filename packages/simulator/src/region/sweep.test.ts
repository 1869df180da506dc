import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runRegion } from './run.ts';
import { at, FOR_EVER_MS, type MachineFault, plain, REVOKED_UNHEARD, type RegionScenario } from './scenario.ts';

const MOVE = plain({ timeline: [at(5_000, 'move')], faultsEndMs: 10_000 });
const FAILOVER = plain({ timeline: [at(5_000, 'power-cut')], hasDriver: true, faultsEndMs: 45_000 });

/** Lets a fault strike at each point of a scenario from the first one named `from` on, one run for each. */
async function sweep(
  scenario: RegionScenario,
  what: MachineFault,
  from: string,
  forMs = 500,
): Promise<readonly string[]> {
  const { points } = await runRegion(scenario);
  for (let point = points.indexOf(from) + 1; point <= points.length; point += 1) {
    const { violations } = await runRegion({ ...scenario, strikes: [{ point, what, forMs }] });
    assert.deepEqual(violations, [], `${what} at point ${point}, ${points[point - 1]}`);
  }
  return points.slice(points.indexOf(from));
}

for (const [script, what, from] of [
  ['a first deployment and a move', 'kill-daemon', 'amid deploy shop'],
  ['the cut of a move', 'power-cut', 'before leave shop'],
] as const) {
  test(`${script}: every promise is kept after a ${what} at each point`, async () => {
    const struck = await sweep(MOVE, what, from);
    for (const point of ['amid finish shop', 'amid release claims/shop', 'amid install shop', 'after arrive shop']) {
      assert.ok(struck.includes(point), point);
    }
  });
}

test('a failover goes on from a death of the daemon at each of its points', async () => {
  const struck = await sweep(FAILOVER, 'kill-daemon', 'before put ended/m1/boot-m1-1');
  for (const point of ['after prove m1', 'amid put claims/shop', 'after arrive shop']) {
    assert.ok(struck.includes(point), point);
  }
});

test('R11: a revocation holds through a failover, after a death of the daemon at each point', async () => {
  const struck = await sweep(REVOKED_UNHEARD, 'kill-daemon', 'before put restrictions');
  for (const point of ['amid put restrictions', 'after adopt revocation', 'after arrive shop']) {
    assert.ok(struck.includes(point), point);
  }
});

for (const [command, last] of [
  ['migrate', 'migrated 1 of shop'],
  ['migrate-badly', 'restored shop'],
] as const) {
  test(`R10, ${command}: release and data fit after a death, a reboot or a failover at each point`, async () => {
    const scenario = plain({ timeline: [at(5_000, command)], faultsEndMs: 10_000 });
    for (const [what, forMs] of [
      ['kill-daemon', 500],
      ['power-cut', 500],
      ['power-cut', FOR_EVER_MS],
    ] as const) {
      const struck = await sweep(scenario, what, 'before pin shop', forMs);
      assert.ok(struck.slice(struck.indexOf(last)).includes('amid put claims/shop'), 'the unpinning was struck');
    }
  });
}
