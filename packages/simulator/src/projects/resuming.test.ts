// The start that ends a move between machines. It has no rehearsal and no snapshot.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Scenario } from '../scenario.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import { projectRun } from './testing/project-run.ts';

async function resume(ref: string, faults: Partial<Scenario> = {}, { isMove = true, isDown = true } = {}) {
  const move = { isStarting: false, rehearsals: 0 };
  const at = projectRun({}, faults, {
    ports(ports) {
      const migration = ports.migration ?? assert.fail();
      const rehearse: typeof migration.rehearse = (...request) => {
        if (move.isStarting) move.rehearsals += 1;
        return migration.rehearse(...request);
      };
      return { ...ports, isResuming: () => isMove && move.isStarting, migration: { ...migration, rehearse } };
    },
  });
  await at.run({ kind: 'up', ref: 'good/1' });
  if (isDown) await at.run({ kind: 'down' });
  const from = at.sim.points;
  move.isStarting = true;
  await at.run({ kind: 'up', ref });
  const to = at.sim.points;
  await at.sim.pass(10_000);
  return { from, to, seen: [at.violations(), at.running(), move.rehearsals, at.containers.restores] };
}

for (const [name, ref, running] of [
  ['serves', 'good/1', 'good/1 database worker'],
  ['fails, and leaves nothing running', 'exits-after-grant/2', ''],
] as const)
  test(`a project that a move resumes ${name}, wherever the engine dies`, async () => {
    const faultless = await resume(ref);
    assert.deepEqual(faultless.seen, [[], running, 0, 0]);
    for (const crashAt of pointsTried(faultless.from + 1, faultless.to, EVERY_POINT ? 1 : 7))
      assert.deepEqual([(await resume(ref, { crashAt })).seen, crashAt], [faultless.seen, crashAt]);
  });

test('the same start is rehearsed outside a move, and while a version still runs', async () => {
  for (const how of [{ isMove: false }, { isDown: false }])
    assert.deepEqual((await resume('good/2', {}, how)).seen, [[], 'good/2 database worker', 1, 0]);
});
