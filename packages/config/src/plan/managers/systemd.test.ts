import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { parseBinding } from '../../binding/parse.ts';
import {
  binding,
  change,
  docsExample,
  factsFor,
  fleetOf,
  hostFacts,
  recipe,
  refusalOf,
  valueOf,
} from '../../testing/documents.ts';
import { compilePlan } from '../compile.ts';
import type { HostFacts } from '../host-facts.ts';
import { stillGrantsManager } from './managers.ts';

const text = (lines: string, driver = 'systemd'): string =>
  change(docsExample('binding'), '[endpoint]', `[workload]\ndriver = "${driver}"\n${lines}\n[endpoint]`);

function compile(source: string, host: Partial<HostFacts> = {}) {
  const [asked, bound] = [recipe(), binding(source)];
  const inputs = { fleet: fleetOf(bound), machine: 'local', binding: bound, recipe: asked, facts: factsFor(asked) };
  return compilePlan({ ...inputs, hostFacts: hostFacts({ uid: 0, mounts: { '/a': seen(['/a', '/']) }, ...host }) });
}

const GRANTS = [
  'relax = ["protect-proc"]',
  'devices = ["/dev/kvm"]',
  'mount = [{ source = "/a", destination = "/b" }]',
];

test('the plan holds what the binding grants, and no number of a dynamic user', () => {
  const { launch } = valueOf(compile(text([...GRANTS, 'unit_namespace = "web-"'].join('\n'))));
  assert.equal(launch.identity, undefined);
  assert.deepEqual(launch.manager, {
    driver: 'systemd',
    namespace: 'web',
    dynamicUser: true,
    relaxed: ['protect-proc'],
    mounts: [{ source: '/a', destination: '/b', writable: false }],
    devices: ['/dev/kvm'],
  });
});

test('I11: an old plan loses each grant that the binding withdraws', () => {
  for (const grant of GRANTS) {
    const { manager } = valueOf(compile(text(grant))).launch;
    const grants = (lines: readonly string[]) => stillGrantsManager(manager, binding(text(lines.join('\n'))).binding);
    assert.deepEqual([grants(GRANTS), grants(GRANTS.filter((other) => other !== grant))], [true, false]);
  }
});

test('what a unit cannot have is refused by name', () => {
  assert.match(refusalOf(compile(text(''), { uid: 1_000 })).reason, /only root starts units/);
  assert.match(refusalOf(compile(text('relax = ["private-tmp"]'))).reason, /dynamic user always has private-tmp/);
  assert.match(refusalOf(compile(text('devices = ["/etc/shadow"]'))).reason, /not in \/dev/);
  const parsed = (lines: string, driver?: string) => refusalOf(parseBinding(text(lines, driver), 'binding.toml'));
  assert.match(parsed('relax = ["NoNewPrivileges"]').reason, /workload\.relax/);
  assert.equal(parsed('network = "none"').code, 'driver-cannot-confine');
  assert.equal(parsed('relax = ["protect-proc"]', 'process').code, 'driver-cannot-confine');
});

test('a dynamic user may have a state group, by exact name and number', () => {
  const grouped = change(text(''), '[state]', '[state]\ngroup = { name = "data", gid = 700 }');
  const groups = (gid: number) => ({ groups: { data: seen({ gid }) } });
  assert.deepEqual(valueOf(compile(grouped, groups(700))).state?.group, { name: 'data', gid: 700 });
  assert.equal(refusalOf(compile(grouped, groups(701))).code, 'state-group-unusable');
});
