import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countActions, FakeServer, needs } from '../testing/machine.ts';
import { PORTS, type SetupFacts, type SetupPlan } from './model.ts';
import { planSetup } from './plan.ts';

function plan(machine: FakeServer, allowPort: number | null = null): SetupPlan {
  const planned = planSetup(machine.facts(), allowPort);
  assert.ok(planned.ok);
  return planned.value;
}
const setUp = (machine: FakeServer): FakeServer => machine.apply(plan(machine));
const said = (machine: FakeServer): string =>
  plan(machine)
    .changes.map(({ what }) => what)
    .join('\n');

test('root installs a missing bubblewrap, after the daemon runs', () => {
  const lastChange = (isRoot: boolean): string => {
    const planned = planSetup({ ...new FakeServer(isRoot).facts(), bubblewrapFrom: 'apt-get' }, null);
    return JSON.stringify(planned.ok && planned.value.changes.at(-1));
  };
  assert.match(lastChange(true), /install bubblewrap.*packages=bubblewrap; .*apt-get/);
  assert.doesNotMatch(lastChange(false) + said(new FakeServer(true)), /bubblewrap/);
});

const STARTS: Readonly<Record<string, () => FakeServer>> = {
  'a bare machine of root': () =>
    Object.assign(new FakeServer(true), { bindings: [needs('a', { users: ['a', 'a2'] })] }),
  'a user’s running daemon with a route on port 80': () =>
    Object.assign(new FakeServer(false), { detached: 100, bindings: [needs('a', { ports: [443, 80] })] }),
  'a unit of an earlier version': () => {
    const machine = setUp(new FakeServer(true));
    const old = (machine.loaded ?? '').replace(/STAMP=\w+/, 'STAMP=old');
    machine.files.set(machine.unit.file, old);
    return Object.assign(machine, { loaded: old, started: old });
  },
};

for (const [name, start] of Object.entries(STARTS)) {
  test(`${name}: killed after any action, setup ends where it would have`, () => {
    const whole = setUp(start());
    assert.deepEqual(plan(whole).changes, []);
    assert.equal(whole.started, whole.files.get(whole.unit.file));
    assert.ok(whole.enabled);
    for (let count = 1; count <= countActions(plan(start())); count++) {
      assert.deepEqual(setUp(start().apply(plan(start()), count)), whole, `after ${count}`);
    }
  });
}

test('accounts that exist are not recorded as made, and an alternate user gets the group of the first', () => {
  const machine = new FakeServer(true);
  machine.accounts.add('idunn-reader').add('a');
  machine.bindings = [needs('a', { users: ['a', 'a2'], stateRoot: '/srv/a' }), needs('b', { users: ['--root'] })];
  assert.match(JSON.stringify(plan(machine)), /"useradd","--system","--gid","a",[^\]]*"a2"/);
  assert.deepEqual(setUp(machine).facts().record?.accounts, [
    { name: 'idunn-steps', state: null },
    { name: 'a2', state: '/srv/a' },
  ]);
});

test('low ports are allowed only on demand, for a user, and also when they are allowed only until the reboot', () => {
  const bindings = [needs('a', { ports: [443] })];
  assert.doesNotMatch(said(new FakeServer(false)), /ports/);
  assert.doesNotMatch(said(Object.assign(new FakeServer(true), { bindings })), /ports/);
  const byHand = setUp(Object.assign(new FakeServer(false), { bindings, lowestPort: 0 }));
  assert.deepEqual([byHand.files.get(PORTS.file), byHand.lowestPort], [`${PORTS.key}=443\n`, 0]);
  const twice = setUp(Object.assign(new FakeServer(false), { bindings }));
  twice.apply(plan(twice, 80));
  assert.deepEqual([twice.lowestPort, twice.facts().record?.lowestPortBefore], [80, 1_024]);
});

test('another’s unit, a daemon that another unit keeps, and a path that no unit can name are refused', () => {
  const facts = new FakeServer(true).facts();
  const rows: readonly [Partial<SetupFacts>, RegExp][] = [
    [{ written: '[Unit]\nX-IdunnFleet="/fleet2"\n' }, /did not write it for \/fleet$/],
    [{ daemon: { pid: 7, idle: true, keptBy: 'own.service' } }, /own\.service runs the daemon/],
    [{ fleet: { ...facts.fleet, directory: '/a\nExecStart=b' } }, /cannot name/],
  ];
  for (const [change, reason] of rows) {
    const planned = planSetup({ ...facts, ...change }, null);
    assert.ok(!planned.ok);
    assert.equal(planned.refusal.code, 'setup-conflict');
    assert.match(planned.refusal.reason, reason);
  }
});

test('root’s daemon starts after the disk of its records, also one that a boot does not wait for', () => {
  const { files, unit } = setUp(new FakeServer(true));
  assert.match(files.get(unit.file) ?? '', /^RequiresMountsFor="\/mnt\/5%% disk\/state"$/m);
});
