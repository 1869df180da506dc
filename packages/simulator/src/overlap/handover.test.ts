import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../run.ts';
import { diesOnce, OVERLAPPING, POSTGRES, type Scenario, twoDeploys } from '../scenario.ts';
import type { Report } from '../simulation.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import type { Behaviour } from '../world/behaviour.ts';
import type { TargetShape } from '../world/sources.ts';
import { haveOverlapped, routed, writing } from './testing/roles.ts';

const target = 'app';
const BREAKING: TargetShape = { ...OVERLAPPING, postgres: { overlap: true, changes: 'breaking' } };
const WITH_WORKER: TargetShape = { ...OVERLAPPING, worker: 'restart-process' };

/** With `otherKind`, the second build has the opposite setting of `overlap`. */
const replacing = (first: Behaviour, second: Behaviour, shape: TargetShape, otherKind = false): Scenario => ({
  ...twoDeploys(second, shape),
  deploys: [
    { target, atMs: 10, behaviour: first, revision: 1 },
    { target, atMs: 900, behaviour: second, revision: 2, otherKind },
  ],
});
const ordering = (kind: Scenario['orders'][number]['kind'], shape: TargetShape, how: Behaviour = 'good'): Scenario => ({
  ...diesOnce(how, shape),
  kills: [],
  orders: [{ kind, target, atMs: 1_500 }],
});

/** The scenario, the outcome of its last deployment, whether two builds overlap, and how many services stay. */
const SCRIPTS: Readonly<Record<string, readonly [Scenario, string, boolean, number?]>> = {
  'an overlapping deployment': [replacing('good', 'good', WITH_WORKER), 'admitted', true],
  'a candidate that fails beside the incumbent': [replacing('good', 'claims-early', OVERLAPPING), 'aborted', true],
  'a return to the running incumbent': [replacing('good', 'worker-exits-at-start', WITH_WORKER), 'rolled-back', true],
  'a candidate that dies after its grant': [replacing('good', 'exits-once-after-grant', OVERLAPPING), 'admitted', true],
  'an overlap with an unkillable build': [replacing('unkillable', 'good', OVERLAPPING), 'admitted', true],
  'a gated start after an unkillable build': [replacing('unkillable', 'good', POSTGRES), 'admitted', false],
  'a breaking change after an unkillable build': [replacing('unkillable', 'good', BREAKING), 'admitted', false],
  'a gated return to an unkillable build': [replacing('unkillable', 'says-failed', POSTGRES), 'rolled-back', false],
  'an exclusive return to an unkillable build': [
    replacing('unkillable', 'says-failed', BREAKING),
    'rolled-back',
    false,
  ],
  'overlap switched on': [replacing('good', 'good', POSTGRES, true), 'admitted', false],
  'overlap switched off': [replacing('good', 'good', OVERLAPPING, true), 'admitted', false],
  'a return to a plan without overlap': [replacing('good', 'says-failed', POSTGRES, true), 'rolled-back', false],
  'a return to a plan with overlap': [replacing('good', 'says-failed', OVERLAPPING, true), 'rolled-back', false],
  'a death with overlap': [diesOnce('good', WITH_WORKER), 'admitted', false],
  'a death without overlap': [diesOnce('good', POSTGRES), 'admitted', false],
  'a restart with overlap': [ordering('restart', WITH_WORKER), 'admitted', false],
  'a restart of an unkillable build': [ordering('restart', POSTGRES, 'unkillable'), 'admitted', false],
  'a revocation': [
    {
      ...diesOnce('good', WITH_WORKER),
      kills: [],
      revocationOrders: [{ kind: 'stop', target, ref: 'good/1', atMs: 900 }],
    },
    'admitted',
    false,
    0,
  ],
  'a down': [ordering('down', WITH_WORKER), 'admitted', false, 0],
  'a removal': [ordering('remove', OVERLAPPING), 'admitted', false, 0],
};

function assertSound({ violations, world }: Report, serving: number, where: string): void {
  assert.deepEqual(violations, [], where);
  assert.deepEqual([writing(world), routed(world).length], [routed(world), serving], where);
}

for (const [name, [scenario, outcome, overlaps, serving = 1]] of Object.entries(SCRIPTS)) {
  test(`P2: after ${name} only what serves can write, wherever the engine dies`, async () => {
    const faultless = await run(scenario);
    assertSound(faultless, serving, 'without a crash');
    assert.deepEqual(
      [faultless.results[scenario.deploys.length - 1]?.outcome, haveOverlapped(faultless.world)],
      [outcome, overlaps],
    );
    for (const crashAt of pointsTried(faultless.begun[1] ?? 1, faultless.points, EVERY_POINT ? 1 : 23)) {
      const crashed = await run({ ...scenario, crashAt });
      assertSound(crashed, serving, `at point ${crashAt}`);
      assert.ok(overlaps || !haveOverlapped(crashed.world), `at point ${crashAt}`);
    }
  });
}

test('I7: an overlapping return holds no request, and the incumbent keeps its process', async () => {
  const { world, results } = await run(replacing('good', 'worker-exits-at-start', WITH_WORKER));
  assert.deepEqual(routed(world), [world.ledger.of('started')[0]?.activation]);
  assert.equal(results[1]?.requests.held, 0);
});

test('I10: whenever the server goes away in a deployment, all goes on once it is back', async () => {
  for (const shape of [OVERLAPPING, POSTGRES, BREAKING]) {
    for (const fromMs of pointsTried(900, 1_400, EVERY_POINT ? 3 : 110)) {
      const unreadable = [{ what: 'lease', target, fromMs, untilMs: 12_000 }] as const;
      const report = await run({ ...replacing('good', 'good', shape), unreadable });
      assertSound(report, 1, `${JSON.stringify(shape.postgres)} from ${fromMs} ms`);
    }
  }
});
