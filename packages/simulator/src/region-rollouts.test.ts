// The real engine's part in a rollout in a region. `region/rollouts.test.ts` has the region's part.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnginePorts } from '@idunn/authority';
import { projectRun } from './projects/testing/project-run.ts';
import { BY_HAND, staged } from './rollout-scenarios.ts';
import { OVERLAPPING } from './scenario.ts';
import type { Simulation } from './simulation.ts';
import { sweep } from './sweep.ts';
import { type Intervention, orders, script, target } from './testing/rollout-script.ts';
import { STRIDE } from './testing/stride.ts';
import { refOf } from './world/sources.ts';

const home = { target, moves: [] };
const IN_REGION = { region: true, rollout: BY_HAND } as const;

async function standing(simulation: Simulation) {
  const read = await simulation.ask(({ moves }) => moves.read(target));
  return read.kind === 'seen' ? read.value : assert.fail(read.kind);
}

test('a drain’s cancellation ends the share, and says why', async () => {
  const cancel: Intervention = ({ engine }) => engine?.moves.cancelForDrain(target);
  const { shares, results } = await script(staged({ home }, IN_REGION), { 2000: cancel });
  assert.deepEqual(shares, [25, 0]);
  assert.match(results[1]?.refusal?.reason ?? '', /The drain of its machine aborted the rollout/);
});

test('I6: a rollout in a region breaks no promise, wherever the engine dies', async () => {
  const scenario = staged({ home, ...orders(['advance', 1_500], ['advance', 3_000]) }, IN_REGION);
  assert.deepEqual((await sweep(scenario, {}, STRIDE)).failing, []);
});

test('I14: a canary that writes from its start is announced without a mark, until its promotion', async () => {
  const calls: boolean[] = [];
  const ports = (real: EnginePorts): EnginePorts => {
    const port = real.home ?? assert.fail('no region');
    const announce: typeof port.announce = (...request) => {
      calls.push(request[4] === true);
      return port.announce(...request);
    };
    return { ...real, home: { ...port, announce } };
  };
  const scenario = staged(
    { home, ...orders(['advance', 3_000], ['advance', 4_000]) },
    { ...IN_REGION, ...OVERLAPPING },
  );
  assert.equal((await script(scenario, {}, { ports })).end, 'admitted');
  assert.deepEqual(calls, [false, true, false], 'the first deployment, the stages and the promotion');
});

test('R10: a project pins its copy for the canary’s start and for the promotion, but not in between', async () => {
  const at = projectRun({ isShareable: true }, { home }, undefined, IN_REGION);
  await at.run({ kind: 'up', ref: refOf('good', 1) });
  const { sim, world } = at;
  const pinsBefore = world.ledger.of('pinned').length;
  const asked = { target, actor: 'ada', tenant: 'local' };
  const taken = await sim.ask((engine) => engine.submit({ ...asked, operationId: 'up', kind: 'up', ref: 'good/2' }));
  assert.ok(taken.ok);
  await sim.pass(20_000);
  const { rollout, isSwitching } = await standing(sim);
  assert.deepEqual(
    [rollout?.isSplit, isSwitching, world.ledger.of('pinned').length],
    [false, undefined, pinsBefore + 1],
  );

  await sim.ask(({ rollouts }) => rollouts.steer({ ...asked, operationId: 'go', verb: 'advance', all: true }));
  assert.equal((await sim.resultOf(taken.value.transaction)).outcome, 'admitted');
  assert.deepEqual([(await standing(sim)).rollout, world.ledger.of('pinned').length], [undefined, pinsBefore + 2]);
});
