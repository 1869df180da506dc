import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Scenario } from '../scenario.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import type { TargetShape } from '../world/sources.ts';
import { SHAPES, twoVersions } from './testing/two-versions.ts';

async function restoreWithCode(shape: Partial<TargetShape>, faults: Partial<Scenario> = {}) {
  const { operator, world, run, shown, backupOfFirst } = await twoVersions(shape, faults);
  const { simulation } = operator;
  const from = simulation.points;
  const { outcome } = await run({ kind: 'restore', file: backupOfFirst, withCode: true });
  const to = simulation.points;
  await simulation.pass(5_000);
  const { entries } = world.ledger;
  const since = entries.slice(entries.findIndex(({ kind }) => kind === 'exchange'));
  const started = since.flatMap((one) => (one.kind === 'started' ? [world.processes.get(one.activation)?.ref] : []));
  return { from, to, end: [outcome, await shown(), ...new Set(started)] };
}

const END = ['admitted', '1 serves the data of 1, migrated by 1', 'good/1'];

for (const [name, shape] of Object.entries(SHAPES)) {
  test(`I6, ${name}: only the backup's commit starts on its data, whenever engine or machine dies`, async () => {
    const { from, to, end } = await restoreWithCode(shape);
    assert.deepEqual(end, END);
    assert.ok(to > from + 50);
    for (const at of pointsTried(from + 1, to, EVERY_POINT ? 1 : 11)) {
      for (const faults of [{ crashAt: at }, { disruption: { at, what: 'reboot' } }] as const) {
        assert.deepEqual([faults, (await restoreWithCode(shape, faults)).end], [faults, END]);
      }
    }
  });
}
