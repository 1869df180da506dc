import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type RegionRunReport, runRegion } from './run.ts';
import { at, plain, type RegionScenario, type RegionTimedEvent } from './scenario.ts';

async function kept(timeline: readonly RegionTimedEvent[], more: Partial<RegionScenario> = {}) {
  const report = await runRegion(plain({ timeline, faultsEndMs: 60_000, ...more }));
  assert.deepEqual(report.violations, []);
  return report;
}

const secretsOf = ({ world }: RegionRunReport): number[] =>
  world.machines.map(({ disk }) => disk.secrets.get('shop')?.stored.size ?? 0);

test('a removed secret stays removed, also on a machine that was off until after the next move', async () => {
  const [set, remove] = [at(5_000, 'set-secret'), at(10_000, 'remove-secret')];
  assert.deepEqual(secretsOf(await kept([set, remove, at(12_000, 'move')])), [0, 0]);
  const away = [set, at(8_000, 'power-cut', 3, 40_000), remove, at(30_000, 'drain', 1), at(55_000, 'drain', 2)];
  assert.deepEqual(secretsOf(await kept(away, { members: 3, faultsEndMs: 70_000 })), [0, 0, 0]);
  assert.deepEqual(secretsOf(await kept([set, remove, at(12_000, 'move'), at(25_000, 'set-secret')])), [1, 1]);
});

const answers = ({ world }: RegionRunReport): string[] =>
  world.ledger.facts.flatMap((fact) => (fact.kind === 'command' ? `${fact.run.member} ${fact.answer}` : []));

const REPEATED = [at(5_000, 'command'), at(24_000, 'power-cut', 1), at(59_000, 'command')];

test('I12: a command does not run again after a failover, also while the bucket is away', async () => {
  assert.deepEqual(answers(await kept(REPEATED)), ['m1 ran', 'm2 operation-unknown']);
  const away = [at(56_000, 'outage'), at(57_000, 'kill-daemon', 2, 500)];
  assert.deepEqual(answers(await kept([...REPEATED, ...away])), ['m1 ran', 'm2 operation-unknown']);
});

test('I12: a command runs without the bucket, and the next daemon tells the region of it', async () => {
  const report = await kept([at(4_900, 'outage', 1, 5_000), at(8_000, 'kill-daemon', 1, 500), ...REPEATED]);
  assert.deepEqual(answers(report), ['m1 ran', 'm2 operation-unknown']);
});

test('I12: a command whose daemon dies while it is noted runs once when it is repeated', async () => {
  for (const when of ['before', 'amid', 'after']) {
    const strikes = [{ point: `${when} put operations/shop`, what: 'kill-daemon', forMs: 500 }] as const;
    const report = await kept([at(8_000, 'command'), ...REPEATED], { strikes });
    assert.ok(report.points.includes(strikes[0].point));
    assert.deepEqual(answers(report), ['m1 ran', 'm2 operation-unknown'], when);
  }
});

/** The incidents of the home at the moment that it loses its power. */
const lastIncidents = ({ world }: RegionRunReport): string =>
  world.ledger.facts.flatMap((fact) => (fact.kind === 'incidents' ? fact.details : [])).join();

const migrating = (what: 'no-flush' | 'late-uploads', faultsEndMs: number): Partial<RegionScenario> => ({
  strikes: [{ point: 'migrated 1 of shop', what, forMs: faultsEndMs }],
  faultsEndMs,
});

test('R10: a pin that a stalled copy keeps is an incident within seconds, also for the next daemon', async () => {
  for (const more of [[], [at(11_000, 'kill-daemon', 1, 500)]]) {
    const report = await kept([at(5_000, 'migrate'), ...more, at(19_000, 'power-cut')], migrating('no-flush', 60_000));
    assert.match(lastIncidents(report), /copy-stalled: .*A failover would go back to the version/);
  }
  assert.equal(lastIncidents(await kept([at(5_000, 'migrate'), at(19_000, 'power-cut')])), '');
});

test('R10: uploads that stay behind do not keep the pin, so a failover starts the new build', async () => {
  const { world } = await kept([at(5_000, 'migrate'), at(130_000, 'power-cut')], migrating('late-uploads', 180_000));
  assert.equal(world.schemas.get(world.store.claims.get('shop')?.release ?? ''), 1);
});

test('I12: a command does not run again on a service that was removed and deployed on another member', async () => {
  const again = [at(5_000, 'command'), at(7_000, 'remove'), at(15_000, 'deploy', 2), at(25_000, 'command')];
  assert.deepEqual(answers(await kept(again)), ['m1 ran', 'm2 operation-unknown']);
});

const inMaintenance = ({ world }: RegionRunReport): boolean[] =>
  world.machines.map(({ disk }) => disk.maintenance.has('shop'));

test('R11: a taker starts in a maintenance that it learnt of late, also if a daemon dies on the way', async () => {
  const unheard = [at(6_000, 'no-restrictions', 2, 40_000), at(7_000, 'maintenance-on'), at(15_000, 'power-cut')];
  for (const point of ['amid put restrictions', 'before adopt maintenance', 'after adopt maintenance']) {
    const { world, points } = await kept(unheard, { strikes: [{ point, what: 'kill-daemon', forMs: 500 }] });
    assert.ok(points.includes(point), point);
    const launches = world.ledger.facts.flatMap((fact) =>
      fact.kind === 'launched' ? `${fact.run.member} ${fact.inMaintenance}` : [],
    );
    assert.deepEqual([...new Set(launches)].slice(0, 2), ['m1 false', 'm2 true'], point);
  }
});

test('a home that comes back does not bring back the maintenance that ended meanwhile', async () => {
  const ended = [at(5_000, 'maintenance-on'), at(10_000, 'power-cut', 1, 40_000), at(45_000, 'maintenance-off', 2)];
  assert.deepEqual(inMaintenance(await kept(ended)), [false, false]);
});

test('a member without the bucket cannot end a later maintenance than the one that it saw', async () => {
  const stale = [at(5_000, 'maintenance-on'), at(10_000, 'no-bucket', 2, 20_000), at(25_000, 'maintenance-off', 2)];
  assert.deepEqual(inMaintenance(await kept(stale)), [false, false]);
  const anew = [at(12_000, 'maintenance-off'), at(16_000, 'maintenance-on')];
  assert.deepEqual(inMaintenance(await kept([...stale, ...anew])), [true, true]);
});
