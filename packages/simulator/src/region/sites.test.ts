import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type RegionRunReport, runRegion } from './run.ts';
import { at, plain, type RegionScenario, type RegionTimedEvent, scenarioOf } from './scenario.ts';

const SITES = { server: 'foreign', areSites: true } as const;

const site = (faultsEndMs: number, ...timeline: readonly RegionTimedEvent[]): RegionScenario =>
  plain({ ...SITES, members: 3, warmCopies: 0, timeline, faultsEndMs });

/** Who first took the site from a silent home, and in which second. */
function takeOf({ world }: RegionRunReport): readonly [member: string | undefined, second: number] | null {
  const take = world.ledger.facts.find((fact) => fact.kind === 'claim' && fact.claim.source?.how === 'fenced');
  return take?.kind === 'claim' ? [take.claim.home?.member, Math.floor(take.atMs / 1_000)] : null;
}

test('every member comes to serve the new release, wherever one dies while it makes its copy', async () => {
  const scenario = site(12_000, at(7_000, 'deploy'));
  const { points } = await runRegion(scenario);
  const struck = points.flatMap((name, index) => (name.endsWith('serve site shop') ? index + 1 : []));
  assert.ok(struck.length >= 8);
  for (const point of struck) {
    for (const what of ['kill-daemon', 'power-cut'] as const) {
      const { violations } = await runRegion({ ...scenario, strikes: [{ point, what, forMs: 500 }] });
      assert.deepEqual(violations, [], `${what} at ${points[point - 1]}`);
    }
  }
});

test('R2: a site is taken from a silent home when an operator asks for it, or else after five minutes', async () => {
  const cut = at(8_000, 'isolated', 1);
  assert.equal(takeOf(await runRegion(site(60_000, cut))), null);
  const asked = await runRegion(site(60_000, cut, at(20_000, 'ask-for-site', 3)));
  const [taker, second = 0] = takeOf(asked) ?? [];
  assert.deepEqual([asked.violations, taker, second < 35], [[], asked.world.machines[2]?.name, true]);
  const unasked = await runRegion(site(320_000, cut));
  assert.deepEqual([unasked.violations, (takeOf(unasked)?.[1] ?? 0) >= 300], [[], true]);
});

test('a site of an older region is served by its home alone, until the floor has risen', async () => {
  const isCopied = async (...timeline: readonly RegionTimedEvent[]): Promise<boolean> => {
    const { violations, points } = await runRegion({ ...site(20_000, ...timeline), floor: 3 });
    assert.deepEqual(violations, []);
    return points.includes('after serve site shop');
  };
  assert.deepEqual([await isCopied(), await isCopied(at(9_000, 'raise-floor'))], [false, true]);
});

test('the first seeds keep every promise with sites, also with ones that become services with a store', async () => {
  const instead = <T extends Pick<RegionTimedEvent, 'what'>>(one: T): T =>
    one.what.startsWith('migrate') ? { ...one, what: one.what === 'migrate' ? 'ask-for-site' : 'add-store' } : one;
  for (let seed = 1; seed <= Number(process.env['IDUNN_SERVER_SEEDS'] ?? 6); seed += 1) {
    const { timeline, strikes, ...scenario } = scenarioOf(seed);
    const changes = { ...SITES, timeline: timeline.map(instead), strikes: strikes.map(instead) };
    assert.deepEqual((await runRegion({ ...scenario, ...changes })).violations, [], `seed ${seed}`);
  }
});
