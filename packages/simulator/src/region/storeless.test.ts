import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import type { Tampering } from './daemon.ts';
import { runRegion } from './run.ts';
import { at, FOR_EVER_MS, plain, type RegionTimedEvent, scenarioOf } from './scenario.ts';

const storeless = (...timeline: readonly RegionTimedEvent[]) =>
  plain({ server: 'foreign', timeline, faultsEndMs: 35_000 });

test('R2: a service without stores is taken from a home that is cut off, where it runs on meanwhile', async () => {
  const scenario = storeless(at(6_000, 'isolated', 1));
  const { violations, failovers, world } = await runRegion(scenario);
  const stop = world.ledger.facts.findLast((fact) => fact.kind === 'stopped' && fact.atMs < 40_000);
  assert.deepEqual([violations, failovers], [[], 1]);
  assert.ok(stop !== undefined && stop.atMs > scenario.faultsEndMs, 'the old home stops once it is back');
});

test('R2: a release that adds a store is never left unfenced, wherever its home is cut off', async () => {
  for (const command of ['add-store', 'add-database'] as const) {
    const scenario = storeless(at(6_000, command));
    const { points } = await runRegion(scenario);
    const first = points.lastIndexOf('before announce shop');
    assert.ok(first > points.indexOf('before announce shop'));
    for (let point = first; point <= points.lastIndexOf('launched shop') + 2; point += 2) {
      const { violations } = await runRegion({
        ...scenario,
        strikes: [{ point, what: 'isolated', forMs: FOR_EVER_MS }],
      });
      assert.deepEqual(violations, [], `${command}, at ${points[point - 1]}`);
    }
  }
});

test('a home that keeps the permission beside a new store is seen by the checker', async () => {
  const tampering: Tampering = (ports) => ({
    ...ports,
    packages: {
      ...ports.packages,
      async store(...request) {
        const stored = await ports.packages.store(...request);
        return stored.ok ? ok({ ...stored.value, needs: { ...stored.value.needs, failsOverOnSilence: true } }) : stored;
      },
    },
  });
  const { violations } = await runRegion(storeless(at(5_000, 'add-store'), at(8_000, 'isolated', 1)), { tampering });
  assert.equal(violations[0]?.of, 'late-write');
});

test('the first seeds keep every promise without stores, and while releases add one', async () => {
  // Such a service has nothing to migrate.
  const instead = <T extends Pick<RegionTimedEvent, 'what'>>(one: T): T =>
    one.what.startsWith('migrate') ? { ...one, what: one.what === 'migrate' ? 'add-store' : 'add-database' } : one;
  for (let seed = 1; seed <= Number(process.env['IDUNN_SERVER_SEEDS'] ?? 6); seed += 1) {
    const { timeline, strikes, ...scenario } = scenarioOf(seed);
    const changes = { server: 'foreign', timeline: timeline.map(instead), strikes: strikes.map(instead) } as const;
    assert.deepEqual((await runRegion({ ...scenario, ...changes })).violations, [], `seed ${seed}`);
  }
});
