import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Tampering } from './daemon.ts';
import { type RegionRunReport, runRegion } from './run.ts';
import { at, FOR_EVER_MS, type MachineFault, plain, type RegionScenario, scenarioOf } from './scenario.ts';

/** The home loses the bucket and its peers, but not PostgreSQL. Its program dies after the failover. */
const CUT_OFF = plain({
  server: 'silence',
  timeline: [at(6_000, 'isolated', 1), at(35_000, 'kill-programs', 1)],
  faultsEndMs: 40_000,
});

const countOf = ({ world }: RegionRunReport, kind: string): number =>
  world.ledger.facts.filter((fact) => fact.kind === kind).length;

const claimsOf = ({ world }: RegionRunReport) =>
  world.ledger.facts.flatMap((fact) => (fact.kind === 'claim' ? [fact.claim] : []));

/** Strikes at each point from `from` to `to`, one run for each. */
async function sweep(scenario: RegionScenario, what: MachineFault, forMs: number, from: string, to: string) {
  const { points } = await runRegion(scenario);
  const first = points.indexOf(from);
  const last = points.indexOf(to, first);
  assert.ok(first >= 0 && last > first, `${from} comes before ${to}`);
  const reports: RegionRunReport[] = [];
  for (let point = first + 1; point <= last + 1; point += 1) {
    const report = await runRegion({ ...scenario, strikes: [{ point, what, forMs }] });
    assert.deepEqual(report.violations, [], `${what} at point ${point}, ${points[point - 1]}`);
    reports.push(report);
  }
  return reports;
}

test('R2: a home that is cut off but alive is locked out, and its restarts do not get the lease back', async () => {
  const report = await runRegion(CUT_OFF);
  assert.deepEqual([report.violations, report.failovers, report.losses, countOf(report, 'proof')], [[], 1, 0, 0]);
  assert.ok(countOf(report, 'locked-out') > 0, 'its program tried to write');
  assert.ok(countOf(report, 'superseded') > 0, 'its continuity asked for the lease');
});

test('a server that ignores the stamp lets the old home write again, and the checker sees it', async () => {
  const tampering: Tampering = (ports, { machine }) => {
    if (machine.world.server !== null) machine.world.server.checksStamps = false;
    return ports;
  };
  const { violations } = await runRegion(CUT_OFF, { tampering });
  assert.equal(violations[0]?.of, 'late-write');
});

test('R4: without the operator’s choice, silence moves nothing', async () => {
  const report = await runRegion({ ...CUT_OFF, server: 'proof' });
  assert.deepEqual([report.violations, report.failovers], [[], 0]);
});

test('R2: no write is late, whatever strikes the taker at each point of the failover', async () => {
  const scenario = { ...CUT_OFF, members: 3, faultsEndMs: 65_000 };
  const { points } = await runRegion(scenario);
  const take = points.lastIndexOf('amid put claims/shop', points.indexOf('before arrive shop'));
  const struck = points.slice(take - 1, points.indexOf('after arrive shop') + 1);
  assert.ok(struck.includes('before adopt shop') && struck.includes('after adopt shop'));
  for (const [what, forMs] of [
    ['kill-daemon', 500],
    ['power-cut', 500],
    ['isolated', FOR_EVER_MS],
    ['pause', 32_000],
  ] as const) {
    for (const [index, name] of struck.entries()) {
      const { violations } = await runRegion({ ...scenario, strikes: [{ point: take + index, what, forMs }] });
      assert.deepEqual(violations, [], `${what} at ${name}`);
    }
  }
});

test('R10: a database that may be half migrated needs an end proof, and then an operator', async () => {
  const timeline = [at(5_000, 'migrate')];
  const scenario = plain({ server: 'silence', timeline, faultsEndMs: 45_000 });
  const span = ['before pin shop', 'migrated 1 of shop'] as const;
  const cut = await sweep(scenario, 'isolated', FOR_EVER_MS, ...span);
  // Once the home is back and has unpinned its claim, another member may still find it silent.
  const whileCut = (cut.at(-1) ?? assert.fail()).world.ledger.facts.filter(({ atMs }) => atMs < scenario.faultsEndMs);
  assert.ok(whileCut.every((fact) => fact.kind !== 'claim' || fact.claim.stamp === 1));
  const [ended] = (await sweep(scenario, 'power-cut', FOR_EVER_MS, ...span)).slice(-1).map(claimsOf);
  assert.equal(ended?.find(({ halfMigrated }) => halfMigrated)?.wanted, 'down');
  assert.equal(ended?.at(-1)?.halfMigrated, undefined, 'the next deployment ends that');
  await sweep(scenario, 'power-cut', 500, ...span);
});

test('the first seeds keep every promise with a database server, with and without that choice', async () => {
  const seeds = Number(process.env['IDUNN_SERVER_SEEDS'] ?? 8);
  for (let seed = 1; seed <= seeds; seed += 1) {
    const { violations } = await runRegion({ ...scenarioOf(seed), server: seed % 4 === 0 ? 'proof' : 'silence' });
    assert.deepEqual(violations, [], `seed ${seed}`);
  }
});
