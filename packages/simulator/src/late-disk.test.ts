import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BACKUPS } from './ports/restore.ts';
import { ALONE, CALM, GATED } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { refOf, type TargetShape } from './world/sources.ts';

/** A target that served before a boot, after which its state root is a bare mount point. */
async function withoutDisk(shape: TargetShape) {
  const simulation = new Simulation({ ...CALM, seed: 5, shapes: { app: shape }, deploys: [] });
  const { world } = simulation;
  simulation.begin();
  let asked = 0;
  const order = async (
    request: { kind: 'down' } | { kind: 'restore'; file: string } | { kind: 'up'; ref: string },
  ): Promise<string> => {
    const about = { target: 'app', operationId: `op-${++asked}`, actor: 'ada', tenant: 'local' };
    const taken = await simulation.ask((engine) => engine.submit({ ...about, ...request }));
    assert.ok(taken.ok);
    return (await simulation.resultOf(taken.value.transaction)).outcome;
  };
  const up = (): Promise<string> => order({ kind: 'up', ref: refOf('good', 1) });
  assert.equal(await up(), 'admitted');
  await simulation.pass(300);
  const disk = world.stateOf('app');
  simulation.reboot();
  world.states.delete('app');
  await simulation.pass(20_000);
  const view = () => simulation.ask((engine) => engine.target('app'));
  assert.equal(world.ledger.of('started').length, 1, 'nothing starts on the mount point');
  assert.deepEqual(world.stateOf('app'), { rows: new Map(), file: new Map(), claim: null });
  assert.match(JSON.stringify((await view())?.incidents), /restart-overdue/);
  return { simulation, world, disk, order, up, view };
}

for (const [what, shape] of [
  ['that compares rows', { stores: 1, routed: true }],
  ['behind a gate', GATED],
  ['that cannot overlap', ALONE],
] as const) {
  test(`F20, I9: after a boot a program ${what} waits for its disk, and comes back with it`, async () => {
    const { simulation, world, disk, view } = await withoutDisk(shape);
    world.states.set('app', disk);
    await simulation.pass(3_000);
    assert.equal(world.processes.get(world.named('app')?.activation ?? '')?.alive, true);
    assert.deepEqual((await view())?.incidents, []);
  });

  test(`a restore ends the wait of a program ${what}`, async () => {
    const { simulation, world, order } = await withoutDisk(shape);
    assert.equal(await order({ kind: 'restore', file: BACKUPS.good }), 'done');
    await simulation.pass(3_000);
    assert.equal(world.processes.get(world.named('app')?.activation ?? '')?.alive, true);
  });

  test(`down and up let a program ${what} begin with an empty state, as the wait says`, async () => {
    const { order, up } = await withoutDisk(shape);
    assert.deepEqual([await order({ kind: 'down' }), await up()], ['done', 'admitted']);
  });
}
