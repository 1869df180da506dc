import assert from 'node:assert/strict';
import { test } from 'node:test';
import { admitted } from './testing/admitted.ts';
import { refOf } from './world/sources.ts';

test('I8: a hold suspends restarts and names who, why and how it ends; cleared, the restart follows', async () => {
  const { simulation, view, started } = await admitted();
  simulation.world.stop('hold', 'app', { by: 'ops', reason: 'forensics' });
  simulation.kill('app');
  await simulation.pass(700_000);
  assert.equal(started().length, 1);
  const held = await view();
  assert.deepEqual(
    held.incidents.map(({ code }) => code),
    ['continuity-held'],
  );
  assert.match(held.incidents[0]?.detail ?? '', /the hold of ops: forensics/);
  assert.equal(held.hold?.by, 'ops');
  simulation.world.stop('hold', 'app', null);
  await simulation.pass(1_000);
  assert.equal(started().length, 2);
  assert.deepEqual((await view()).incidents, []);
});

test('I8, I10: a hold that cannot be read suspends restarts as well', async () => {
  const { simulation, started } = await admitted();
  simulation.world.stop('hold', 'app', 'unreadable');
  simulation.kill('app');
  await simulation.pass(60_000);
  assert.equal(started().length, 1);
});

test('I8: a hold overrides no freeze: a frozen deployment waits until the freeze is cleared', async () => {
  const { simulation, up, view } = await admitted();
  for (const stop of ['freeze', 'hold'] as const) simulation.world.stop(stop, 'app', { by: 'ops', reason: 'audit' });
  const taken = await up('op-2', refOf('good', 2));
  assert.ok(taken.ok);
  await simulation.pass(30_000);
  const waiting = (await view()).transaction;
  assert.deepEqual([waiting?.phase, waiting?.waitingOn?.remedy], ['sealed', 'idunn freeze clear app']);
  simulation.world.stop('freeze', 'app', null);
  assert.equal((await simulation.resultOf(taken.value.transaction)).outcome, 'admitted');
});

test('I8: a freeze gates no restart, and a hold blocks no deployment', async () => {
  const { simulation, up, view } = await admitted();
  simulation.world.stop('freeze', 'app', { by: 'ops', reason: 'audit' });
  simulation.kill('app');
  await simulation.pass(400);
  assert.equal((await view()).admitted?.processes.length, 1);
  simulation.world.stop('freeze', 'app', null);
  simulation.world.stop('hold', 'app', { by: 'ops', reason: 'audit' });
  const taken = await up('op-2', refOf('good', 2));
  assert.ok(taken.ok);
  assert.equal((await simulation.resultOf(taken.value.transaction)).outcome, 'admitted');
});
