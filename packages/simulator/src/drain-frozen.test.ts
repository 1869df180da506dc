// The real engine's part in a drain that meets a frozen command. `region/frozen.test.ts` has the region's part.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { moving } from './move-scenarios.ts';
import { projectRun } from './projects/testing/project-run.ts';
import { Simulation } from './simulation.ts';
import { refOf } from './world/sources.ts';

const asked = { target: 'app', actor: 'ada', tenant: 'local', operationId: 'waits' };

/** A service of a region, with a command that waits for a freeze or a hold. */
async function waiting(stop: 'freeze' | 'hold', command: { kind: 'up'; ref: string } | { kind: 'restart' }) {
  const simulation = new Simulation(moving({ stores: 1, routed: true }, []));
  await simulation.run();
  simulation.world.stop(stop, 'app', { by: 'ada', reason: 'holidays' });
  const taken = await simulation.ask((engine) => engine.submit({ ...asked, ...command }));
  assert.ok(taken.ok);
  await simulation.pass(5_000);
  const isFrozen = async (): Promise<boolean> => {
    const read = await simulation.ask(({ moves }) => moves.read('app'));
    return read.kind === 'seen' && read.value.isFrozen === true;
  };
  return { simulation, transaction: taken.value.transaction, isFrozen };
}

test('a frozen deployment is reported to the region, and its cancellation says why', async () => {
  const { simulation, transaction, isFrozen } = await waiting('freeze', { kind: 'up', ref: refOf('good', 2) });
  assert.equal(await isFrozen(), true);
  for (let times = 0; times < 2; times++)
    assert.ok((await simulation.ask(({ moves }) => moves.cancelForDrain('app'))).ok);
  const { outcome, refusal } = await simulation.resultOf(transaction);
  assert.deepEqual([outcome, await isFrozen()], ['cancelled', false]);
  assert.match(refusal?.reason ?? '', /the drain of its machine cancelled it/);
});

test('a restart that waits for a hold is not cancelled', async () => {
  const { simulation, transaction, isFrozen } = await waiting('hold', { kind: 'restart' });
  await simulation.ask(({ moves }) => moves.cancelForDrain('app'));
  await simulation.pass(1_000);
  const view = await simulation.ask((engine) => engine.transaction(transaction));
  assert.deepEqual([await isFrozen(), view?.result], [false, null]);
});

test('a project that a freeze stops at its second replica is reported and cancelled too', async () => {
  const project = { isShareable: true, replicas: { 'good/1': 2, 'good/2': 2 } } as const;
  const at = projectRun(project, { home: { target: 'app', moves: [] } }, undefined, { region: true });
  await at.run({ kind: 'up', ref: refOf('good', 1) });
  const simulation = at.sim;
  const taken = await simulation.ask((engine) => engine.submit({ ...asked, kind: 'up', ref: refOf('good', 2) }));
  assert.ok(taken.ok);
  simulation.engine?.subscribe((event) => {
    const isScaling = event.event === 'phase' && event.phase === 'scaling';
    if (isScaling) simulation.world.stop('freeze', 'app', { by: 'ada', reason: 'holidays' });
  });
  await simulation.pass(20_000);
  assert.partialDeepStrictEqual(await simulation.ask(({ moves }) => moves.read('app')), { value: { isFrozen: true } });
  await simulation.ask(({ moves }) => moves.cancelForDrain('app'));
  assert.equal((await simulation.resultOf(taken.value.transaction)).outcome, 'cancelled');
  assert.partialDeepStrictEqual(await simulation.ask(({ moves }) => moves.read('app')), { value: { busy: false } });
});
