import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Scaling } from '../scaling.ts';
import { OVERLAPPING } from '../scenario.ts';
import { routed, writing } from './testing/roles.ts';

const BOTH = ['good/1', 'good/1'];

async function twoReplicas() {
  const fleet = new Scaling({}, {}, { ...OVERLAPPING, replicas: 2 });
  await fleet.run({ kind: 'up', ref: 'good/1' }, 0, BOTH);
  const { simulation } = fleet;
  await simulation.pass(500);
  const incidents = async () =>
    (await simulation.ask((engine) => engine.target('app')))?.incidents.map(({ code }) => code);
  return { fleet, simulation, world: simulation.world, database: simulation.world.databaseOf('app'), incidents };
}

test('P2: a stray writer is reported and locked out, with or without a status', async () => {
  const { simulation, world, database, incidents } = await twoReplicas();
  database.open({ kind: 'service', of: 'act-stray' });
  assert.deepEqual(await incidents(), ['postgres-writers-differ']);
  assert.deepEqual([writing(world), await incidents()], [routed(world), []]);
  database.open({ kind: 'service', of: 'act-other' });
  await simulation.pass(33_000);
  assert.deepEqual([writing(world), routed(world).length], [routed(world), 2]);
});

test('a replica that cannot log in is reported until a restart replaces it', async () => {
  const { fleet, world, database, incidents } = await twoReplicas();
  database.lockOut(database.writers.filter(({ of }) => of === routed(world)[1]));
  assert.deepEqual(await incidents(), ['postgres-writers-differ']);
  await fleet.run({ kind: 'restart' }, 2, BOTH);
  assert.deepEqual([writing(world), await incidents()], [routed(world), []]);
});

for (const replica of [1, 2]) {
  test(`I10: dead replica ${replica} waits for an unreachable server, and the other is left alone`, async () => {
    const { simulation, world, incidents } = await twoReplicas();
    const started = world.ledger.of('started').map(({ activation }) => activation);
    const [dead = '', other = ''] = replica === 1 ? started : started.toReversed();
    world.unreadable.add('lease app');
    world.end(world.processes.get(dead) ?? assert.fail(), false);
    await simulation.pass(10_000);
    assert.ok((await incidents())?.includes('lease-row-unreadable'));
    assert.equal(world.ledger.of('started').length, 2);
    world.unreadable.delete('lease app');
    await simulation.pass(10_000);
    assert.deepEqual([writing(world), routed(world).length, await incidents()], [routed(world), 2, []]);
    assert.deepEqual([routed(world).includes(dead), routed(world).includes(other)], [false, true]);
  });
}

test('a target goes down without its server, says so, and its next deployment locks the old roles', async () => {
  const { fleet, world } = await twoReplicas();
  world.unreadable.add('lease app');
  const { outcome, warnings } = await fleet.run({ kind: 'down' }, 0, []);
  assert.equal(outcome, 'done');
  assert.match(warnings?.join() ?? '', /did not confirm/);
  world.unreadable.delete('lease app');
  await fleet.run({ kind: 'up', ref: 'good/1' }, 0, BOTH);
  assert.deepEqual([writing(world), routed(world).length, fleet.violations], [routed(world), 2, []]);
});
