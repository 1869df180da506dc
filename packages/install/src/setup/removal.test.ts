import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countActions, FakeServer, needs } from '../testing/machine.ts';
import { planSetup } from './plan.ts';
import { planRemoval } from './removal.ts';

function setUp(machine: FakeServer, count = Infinity): FakeServer {
  const planned = planSetup(machine.facts(), 80);
  assert.ok(planned.ok);
  return machine.apply(planned.value, count);
}
const remove = (machine: FakeServer, count = Infinity): FakeServer =>
  machine.apply(planRemoval(machine.facts()), count);
const kept = (machine: FakeServer): string[] => planRemoval(machine.facts()).kept.map(({ what }) => what);

function assertBare(machine: FakeServer, root: boolean, message: string): void {
  machine.files.delete('/fleet/fleet.toml');
  machine.files.delete(machine.facts().command);
  assert.deepEqual(machine, new FakeServer(root), message);
}

for (const root of [true, false]) {
  test(`${root ? 'root' : 'a user'}: a setup and a removal, either killed anywhere, leave only the fleet`, () => {
    const actions = countActions(planRemoval(setUp(new FakeServer(root)).facts()));
    for (let count = 0; count <= 20; count++) {
      assertBare(remove(setUp(new FakeServer(root), count)), root, `setup killed after ${count}`);
    }
    for (let count = 0; count <= actions; count++) {
      assertBare(remove(remove(setUp(new FakeServer(root)), count)), root, `removal killed after ${count}`);
    }
  });
}

test('what was there before the setup stays', () => {
  const user = Object.assign(new FakeServer(false), { lingers: true });
  user.files.set('/fleet/daemon.env', 'OWN=1');
  remove(setUp(user));
  assert.deepEqual([user.lingers, user.files.get('/fleet/daemon.env')], [true, 'OWN=1']);
  const root = Object.assign(new FakeServer(true), { accounts: new Set(['idunn-reader']) });
  assert.deepEqual([...remove(setUp(root)).accounts], ['idunn-reader']);
});

test('running services keep linger and their ports, until a later removal', () => {
  const machine = remove(Object.assign(setUp(new FakeServer(false)), { running: 'services' }));
  assert.deepEqual(
    [machine.running, machine.started, machine.lingers, machine.lowestPort],
    ['services', null, true, 80],
  );
  assert.ok(kept(machine).includes('linger of ada'));
  assert.deepEqual(planRemoval(machine.facts()).changes, []);
  assertBare(remove(Object.assign(machine, { running: 'nothing' })), false, 'after the services');
});

test('a user stays while a binding names it or its state exists', () => {
  const bindings = [needs('a', { users: ['a'], stateRoot: '/srv/a' })];
  const machine = setUp(Object.assign(new FakeServer(true), { bindings }));
  machine.files.set('/srv/a', '');
  assert.deepEqual([...remove(machine).accounts], ['idunn-reader', 'idunn-steps', 'a']);
  assert.deepEqual([...remove(Object.assign(machine, { bindings: [] })).accounts], ['a']);
  machine.files.delete('/srv/a');
  assertBare(remove(machine), true, 'after the state');
});

test('nothing of another fleet is removed, nor what it shares', () => {
  const facts = setUp(new FakeServer(true)).facts();
  assert.deepEqual(planRemoval({ ...facts, fleet: { ...facts.fleet, directory: '/other' } }).changes, []);
  assert.doesNotMatch(JSON.stringify(planRemoval({ ...facts, otherFleets: true }).changes), /userdel/);
});
