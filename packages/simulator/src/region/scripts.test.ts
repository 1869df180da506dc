import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Tampering } from './daemon.ts';
import { type RegionRunReport, runRegion } from './run.ts';
import { at, plain, type RegionScenario, type RegionTimedEvent } from './scenario.ts';

/** Runs a scenario that must keep every invariant. */
async function kept(
  timeline: readonly RegionTimedEvent[],
  more: Partial<RegionScenario> = {},
): Promise<RegionRunReport> {
  const report = await runRegion(plain({ timeline, ...more }));
  assert.deepEqual(report.violations, []);
  return report;
}

/** What became of programs in a span, such as `m1 started`. */
const programs = ({ world }: RegionRunReport, fromMs: number, untilMs: number): readonly string[] =>
  world.ledger.facts
    .filter(({ atMs }) => fromMs <= atMs && atMs < untilMs)
    .flatMap((fact) => (fact.kind === 'started' || fact.kind === 'stopped' ? `${fact.run.member} ${fact.kind}` : []));

test('R1: without the bucket a service runs on, and a new daemon brings back its program', async () => {
  const report = await kept(
    [at(5_000, 'outage'), at(6_000, 'move'), at(40_000, 'kill-daemon', 1, 2_000), at(41_000, 'kill-programs')],
    { hasDriver: true, faultsEndMs: 60_000 },
  );
  assert.deepEqual(programs(report, 5_000, 60_000), ['m1 stopped', 'm1 started']);
});

test('R4: no power switch is used on a machine whose router answers', async () => {
  for (const what of ['no-bucket', 'kill-daemon'] as const) {
    const report = await kept([at(5_000, what)], { hasDriver: true, faultsEndMs: 60_000 });
    assert.deepEqual(programs(report, 5_000, 60_000), [], what);
  }
});

test('a machine that is cut off from everything is turned off, and its loss is said', async () => {
  const report = await kept([at(5_000, 'isolated')], { hasDriver: true, faultsEndMs: 60_000 });
  assert.deepEqual(programs(report, 5_000, 60_000).slice(0, 2), ['m1 stopped', 'm2 started']);
  assert.deepEqual([report.failovers, report.losses], [1, 1]);
});

test('a drain takes every service away', async () => {
  const report = await kept([at(5_000, 'drain', 1)], { members: 3, services: { shop: [1], wiki: [1], forum: [1] } });
  const seen = programs(report, 5_000, 30_000);
  assert.deepEqual([seen.length, seen.filter((one) => one.startsWith('m1'))], [6, Array(3).fill('m1 stopped')]);
});

test('a program that does not get ready on its new home goes back to the old one', async () => {
  const report = await kept([at(4_000, 'never-ready', 2), at(5_000, 'move')], { faultsEndMs: 80_000 });
  assert.deepEqual(programs(report, 5_000, 80_000), ['m1 stopped', 'm2 started', 'm2 stopped', 'm1 started']);
});

test('a home that cannot flush serves on', async () => {
  const strikes = [{ point: 'before leave shop', what: 'no-flush', forMs: 60_000 }] as const;
  const report = await kept([at(5_000, 'move')], { strikes, faultsEndMs: 40_000 });
  assert.deepEqual(programs(report, 5_000, 40_000), ['m1 stopped', 'm1 started']);
});

test('a first copy that lands long after its machine has died is found', async () => {
  const report = await kept([at(3_000, 'late-uploads', 1), at(5_000, 'power-cut')], { faultsEndMs: 50_000 });
  assert.equal(report.failovers, 1);
});

for (const [first, last] of [
  ['no-peers', 'no-bucket'],
  ['no-bucket', 'no-peers'],
] as const) {
  test(`R8: a home that was wrongly declared off stops once ${first} ends, and keeps its data`, async () => {
    const timeline = [at(5_000, first, 1, 45_000), at(5_000, last, 1), at(25_000, 'declare-off', 1)];
    const report = await runRegion(plain({ timeline: [...timeline, at(80_000, 'reboot', 1)], faultsEndMs: 85_000 }));
    assert.deepEqual(programs(report, 5_000, 50_000), ['m2 started']);
    assert.deepEqual(programs(report, 50_000, 57_000), ['m1 stopped']);
    assert.deepEqual(
      report.world.machines[0]?.disk.kept.map(({ stamp }) => stamp),
      [1],
    );
    // The claim's loss ends with the person's confirmation. Later writes are only in the old home's data.
    const late = report.violations.filter(({ of, atMs }) => atMs > 57_000 && of !== 'loss-said');
    assert.deepEqual(late, []);
  });
}

test('the home sends the data’s version before it removes a pin, and again if its daemon dies then', async () => {
  const point = 'after hand over';
  for (const strikes of [[], [{ point, what: 'kill-daemon', forMs: 500 } as const]]) {
    let sentWhilePinned = 0;
    const tampering: Tampering = (ports, daemon) => {
      const handOver = (service: string): Promise<void> =>
        daemon.call('hand over', async () => {
          if (daemon.machine.world.store.claims.get(service)?.pinned !== undefined) sentWhilePinned += 1;
        });
      return { ...ports, packages: { ...ports.packages, handOver } };
    };
    const { violations, world } = await runRegion(plain({ timeline: [at(5_000, 'migrate')], strikes }), { tampering });
    assert.deepEqual(violations, []);
    assert.equal(sentWhilePinned, 1 + strikes.length);
    assert.equal(world.store.claims.get('shop')?.pinned, undefined);
  }
});
