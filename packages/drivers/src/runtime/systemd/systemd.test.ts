import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROTECTIONS, type SystemdContract } from '@idunn/config';
import type { ManagedStart } from '../supervisor/manager.ts';
import { wrongUser } from './confinement.ts';
import { outputOf } from './journal.ts';
import { dynamicNames, unitPath } from './names.ts';
import { environmentText, unitProperties } from './unit.ts';
import { stateOf, type UnitFacts } from './unit-state.ts';

const UNIT = 'idunn-main-act_1.service';
const FILES = { secrets: '/run/idunn/a/1/secrets', keptSecrets: '/run/idunn/own/1/secrets' };

function propertiesOf(contract: Partial<SystemdContract> = {}, limits = {}): Record<string, unknown> {
  const launch = {
    secrets: [{ name: 'token' }],
    limits: { memoryBytes: null, processes: null, openFiles: null, ...limits },
    identity: { users: [{ name: 'shop', uid: 901 }], group: { name: 'shops', gid: 801 } },
  };
  const start = {
    name: 'act_1',
    contract: { namespace: null, dynamicUser: false, relaxed: [], mounts: [], devices: [], ...contract },
    request: { target: 'shop', launch },
    words: { argv: ['/opt/shop', '$HOME'], cwd: '/opt', environment: { PATH: '/bin', TOKEN: 'hunter22' } },
    runs: { uid: 901, gid: 801, stateGid: 700 },
    paths: { read: ['/opt', '/home/ada/node'], write: ['/run/idunn/a/1', '/srv/shop'] },
  } as unknown as ManagedStart<SystemdContract>;
  const context = { unit: UNIT, files: FILES, output: '/o', environmentFile: '/e', daemonUnit: null };
  const properties = unitProperties(start, context);
  return Object.fromEntries(properties.map(([name, [, value]]) => [name, value]));
}

test('a unit writes exactly the admitted paths, and shows no secret and no variable', () => {
  const unit = propertiesOf();
  assert.deepEqual(unit['ReadWritePaths'], ['/run/idunn/a/1', '/srv/shop']);
  assert.deepEqual(unit['LoadCredential'], [['token', `${FILES.keptSecrets}/token`]]);
  assert.deepEqual(
    (unit['BindReadOnlyPaths'] as string[][]).map(([, destination]) => destination),
    ['/home/ada/node', FILES.secrets],
  );
  assert.deepEqual(unit['ExecStart'], [['/opt/shop', ['/opt/shop', '$$HOME'], false]]);
  assert.doesNotMatch(JSON.stringify(unit), /hunter22|TOKEN/);
});

test('a bound user is given by number, a dynamic one by name', () => {
  const who = (unit: Record<string, unknown>) => ['User', 'Group', 'SupplementaryGroups'].map((name) => unit[name]);
  assert.deepEqual(who(propertiesOf()), ['901', '801', ['700']]);
  assert.deepEqual(who(propertiesOf({ dynamicUser: true })), ['shop', 'shops', ['700']]);
});

test('each name relaxes its own protection, and none gives privileges', () => {
  const all = Object.keys(propertiesOf());
  const lost = PROTECTIONS.map((name) => all.filter((property) => !(property in propertiesOf({ relaxed: [name] }))));
  assert.ok(lost.every((properties) => properties.length > 0));
  assert.equal(new Set(lost.flat()).size, lost.flat().length);
  const loosest = propertiesOf({ relaxed: PROTECTIONS });
  assert.deepEqual([loosest['NoNewPrivileges'], loosest['CapabilityBoundingSet']], [true, 0]);
});

test('limits are in systemd’s units', () => {
  const unit = propertiesOf({}, { memoryBytes: 4_096, processes: 20, openFiles: 64, cpuMillis: 250 });
  const bounds = ['MemoryMax', 'MemorySwapMax', 'TasksMax', 'LimitNOFILE', 'LimitNOFILESoft', 'CPUQuotaPerSecUSec'];
  assert.deepEqual(
    bounds.map((name) => unit[name]),
    [4_096, 4_096, 20, 64, 64, 250_000],
  );
  assert.ok(bounds.every((name) => !(name in propertiesOf())));
});

test('names and values are escaped as systemd reads them', () => {
  assert.equal(unitPath('1a-b_c.service'), '/org/freedesktop/systemd1/unit/_31a_2db_5fc_2eservice');
  assert.equal(environmentText({ A: 'a"\\$`\nb' }), 'A="a\\"\\\\\\$\\`\nb"\n');
  const [long, longer] = ['x'.repeat(62), 'x'.repeat(63)].map((target) => dynamicNames('main', target).users[0]);
  assert.ok(long !== longer && long?.length === 31);
});

const RUNNING: UnitFacts = {
  Id: UNIT,
  LoadState: 'loaded',
  ActiveState: 'active',
  Job: [0, '/'],
  Transient: true,
  FragmentPath: `/run/systemd/transient/${UNIT}`,
  DropInPaths: [],
  InvocationID: 'ab',
  EnvironmentFiles: [['/e', false]],
  MainPID: 7,
  ExecMainPID: 7,
  ExecMainCode: 0,
  ExecMainStatus: 0,
  ExecMainStartTimestamp: 2_000,
};
const state = (facts: Partial<UnitFacts>, writtenAtMs = 1) =>
  stateOf({ ...RUNNING, ...facts }, { environmentFile: '/e', writtenAtMs });

test('a unit is absent only if systemd holds nothing, and its exit is told', () => {
  const idle = { MainPID: 0, ActiveState: 'inactive' };
  assert.equal(state({ ...idle, LoadState: 'not-found' }), null);
  assert.deepEqual(state({ ...idle, Job: [3, '/job/3'] }), { kind: 'starting' });
  const exit = (ExecMainCode: number, ExecMainStatus: number) => state({ MainPID: 0, ExecMainCode, ExecMainStatus });
  assert.deepEqual(exit(1, 9), { kind: 'ended', exit: { code: 9, signal: null } });
  assert.deepEqual(exit(3, 6), { kind: 'ended', exit: { code: null, signal: 'SIGABRT' } });
});

test('I4: a drop-in, an edit and a stranger’s unit are changes; the machine’s policy is none', () => {
  const changed = (facts: Partial<UnitFacts>, writtenAtMs?: number) => {
    const found = state(facts, writtenAtMs);
    return found?.kind === 'running' ? found.changed : assert.fail('it runs');
  };
  assert.equal(changed({ DropInPaths: ['/usr/lib/systemd/system/service.d/10-timeout.conf'] }), null);
  assert.match(changed({ DropInPaths: ['/etc/systemd/system/idunn-.service.d/a.conf'] }) ?? '', /changed by .*a\.conf/);
  assert.match(changed({}, 3) ?? '', /changed after the start/);
  assert.match(changed({ EnvironmentFiles: [] }) ?? '', /Idunn did not define/);
});

test('the kernel’s word on the user counts', () => {
  const status = 'Uid:\t901\t901\t901\t901\nGid:\t801\t801\t801\t801\nGroups:\t700 \nNoNewPrivs:\t1\n';
  const runs = { uid: 901, gid: 801, stateGid: 700 };
  assert.equal(wrongUser(status, runs), null);
  assert.equal(wrongUser(status, { ...runs, gid: 901 }), 'runs as 901:801, not 901:901');
  assert.equal(wrongUser(status, { ...runs, stateGid: 70 }), 'lacks the state group 70');
  assert.equal(wrongUser(status.replace(/1\n$/, '0\n'), runs), 'may gain privileges');
});

test('a line that journald cut is whole again, and bytes stay bytes', () => {
  const entries = [
    { __CURSOR: 'a', MESSAGE: 'hunt', _LINE_BREAK: 'line-max' },
    { __CURSOR: 'b', MESSAGE: 'er22' },
    { __CURSOR: 'c', MESSAGE: [255] },
  ];
  const bytes = Buffer.from('hunter22\n\u00ff\n', 'latin1');
  assert.deepEqual(outputOf(entries.map((entry) => JSON.stringify(entry))), { bytes, cursor: 'c' });
});
