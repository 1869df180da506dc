import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Scaling } from '../scaling.ts';
import { OVERLAPPING, type Scenario } from '../scenario.ts';
import { routed, writing } from './testing/roles.ts';

const BY = { actor: 'ada', tenant: 'local' };
const all = (ref: string): string[] => [ref, ref, ref];

async function threeReplicas(changes: 'compatible' | 'breaking', scenario: Partial<Scenario> = {}) {
  const postgres = { overlap: true, releaseCommand: true, changes } as const;
  const fleet = new Scaling(scenario, {}, { ...OVERLAPPING, replicas: 3, postgres });
  await fleet.run({ kind: 'up', ref: 'good/1' }, 0, all('good/1'));
  const { simulation } = fleet;
  const { world } = simulation;
  const refs = () => routed(world).map((id) => world.processes.get(id)?.ref);
  const until = async (holds: () => boolean): Promise<void> => {
    for (let waitedMs = 0; !holds(); waitedMs += 1)
      await (waitedMs < 5_000 ? simulation.pass(1) : assert.fail('never'));
  };
  return { fleet, simulation, world, refs, until };
}

test('a deployment that is cancelled while the replicas leave brings them back', async () => {
  const { fleet, simulation, world, refs, until } = await threeReplicas('breaking');
  const transaction = await fleet.give({ kind: 'up', ref: 'good/2' });
  await until(() => refs().length < 3);
  void simulation.engine?.submit({ ...BY, kind: 'cancel', operationId: 'op-cancel', transaction });
  await simulation.pass(2_000);
  assert.equal((await fleet.resultOf(transaction)).outcome, 'cancelled');
  assert.deepEqual([refs(), writing(world)], [all('good/1'), routed(world)]);
});

test('I7: no replica is stopped while the server is unreachable', async () => {
  const { fleet, simulation, world } = await threeReplicas('breaking');
  const before = routed(world);
  simulation.engine?.subscribe((event) => {
    if (event.event === 'phase' && event.phase === 'expected-published') world.unreadable.add('lease app');
  });
  const { outcome } = await fleet.run({ kind: 'up', ref: 'good/2' }, 3, null);
  assert.deepEqual([outcome, routed(world), fleet.violations], ['aborted', before, []]);
});

test('replicas that a freeze keeps from returning do not block a down', async () => {
  const freezes = [{ target: 'app', fromMs: 2_000, untilMs: 9_000_000, unreadable: false }];
  const { fleet, simulation, world } = await threeReplicas('breaking', { freezes });
  await simulation.pass(2_000);
  await fleet.resultOf(await fleet.give({ kind: 'restore', file: '/backups/good' }));
  assert.equal((await fleet.run({ kind: 'down' }, 0, [])).outcome, 'done');
  assert.deepEqual(writing(world), []);
});

test('a replica of a build that the rehearsal has not tried is locked out before the schema changes', async () => {
  const { fleet, simulation, world, refs, until } = await threeReplicas('compatible');
  const halted = await fleet.give({ kind: 'up', ref: 'good/2' });
  await until(() => refs().includes('good/2'));
  world.mute = 'exits-at-start';
  assert.equal((await fleet.resultOf(halted)).refusal?.code, 'replica-failed');
  world.mute = null;
  await fleet.give({ kind: 'up', ref: 'good/3' });
  await until(() => world.databaseOf('app').revision === 3);
  assert.deepEqual([refs(), writing(world)], [['good/2'], routed(world)]);
  await simulation.pass(2_000);
  assert.deepEqual(refs(), all('good/3'));
});
