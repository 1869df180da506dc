import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KEYS, REGION_FORMAT } from '@idunn/region';
import { type RegionRunReport, runRegion } from './run.ts';
import { at, plain } from './scenario.ts';

const floorOf = ({ world }: RegionRunReport): number =>
  JSON.parse(new TextDecoder().decode(world.store.objects.get(KEYS.region)?.bytes)).format;

test('the floor rises during a move, also if a daemon dies at a write of its record', async () => {
  const timeline = [at(5_000, 'move'), at(5_000, 'raise-floor', 1), at(12_000, 'raise-floor', 2)];
  const scenario = plain({ floor: 1, timeline, faultsEndMs: 15_000 });
  const points = (await runRegion(scenario)).points.flatMap((name, at) => (name.endsWith('put region') ? at + 1 : []));
  assert.ok(points.length >= 4);
  for (const point of points) {
    const report = await runRegion({ ...scenario, strikes: [{ point, what: 'kill-daemon', forMs: 500 }] });
    assert.deepEqual([report.violations, floorOf(report)], [[], REGION_FORMAT], `point ${point}`);
  }
});

test('the floor stays while a member is silent', async () => {
  const report = await runRegion(
    plain({ floor: 1, timeline: [at(4_000, 'no-bucket', 2), at(28_000, 'raise-floor', 1)] }),
  );
  assert.deepEqual([report.violations, floorOf(report)], [[], 1]);
});
