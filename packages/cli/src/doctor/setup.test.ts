import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SetupFacts } from '@idunn/install/setup';
import { planSetup } from '@idunn/install/setup';
import { FakeServer, needs } from '@idunn/install/testing';
import { judgeSetup } from './setup.ts';

function setUp(root: boolean): SetupFacts {
  const machine = Object.assign(new FakeServer(root), { bindings: [needs('a', { users: ['a'], ports: [80] })] });
  const planned = planSetup(machine.facts(), null);
  assert.ok(planned.ok);
  return machine.apply(planned.value).facts();
}

const amiss = (facts: SetupFacts): string =>
  judgeSetup(facts)
    .flatMap(({ check, verdict }) => (verdict === 'good' ? [] : [`${verdict} ${check}`]))
    .join();

test('each thing that would not survive a reboot is one check’s finding', () => {
  const [root, user] = [setUp(true), setUp(false)];
  const { state } = root;
  assert.ok(state !== null);
  const rows: readonly [SetupFacts, string][] = [
    [root, ''],
    [user, ''],
    [{ ...root, written: `${root.written}PrivateTmp=yes\n` }, 'bad unit'],
    [{ ...root, paths: new Set() }, 'bad unit'],
    [{ ...root, state: { ...state, stale: true } }, 'bad unit'],
    [{ ...root, state: { ...state, killMode: 'control-group' } }, 'bad unit'],
    [{ ...root, state: { ...state, enabled: false } }, 'bad start at boot'],
    [{ ...root, state: { ...state, stamp: 'old' } }, 'note daemon under systemd'],
    [{ ...root, daemon: null, state: { ...state, active: 'activating' } }, 'bad daemon under systemd'],
    [{ ...root, daemon: { pid: 7, idle: true, keptBy: null } }, 'bad daemon under systemd'],
    [{ ...root, accounts: new Set(['a']) }, 'bad users'],
    [{ ...user, lingers: false, state: null }, 'bad unit,bad linger'],
    [{ ...user, lowestPort: { now: 80, atBoot: 1_024 } }, 'bad ports'],
    [{ ...user, lowestPort: { now: 1_024, atBoot: 80 } }, 'bad ports'],
  ];
  assert.deepEqual(
    rows.map(([facts]) => amiss(facts)),
    rows.map(([, expected]) => expected),
  );
});
