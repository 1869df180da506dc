import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Binding, type Plan, parseBinding } from '@idunn/config';
import { draftText } from '../../apps/project-binding/text.ts';
import { machineReach } from './machine-reach.ts';

const parsed = parseBinding(draftText('shop', { commit: 'a'.repeat(40) }, '/srv/shop'), 'shop.toml');
const project = parsed.ok ? parsed.value.binding : assert.fail(parsed.refusal.reason);

const appWith = (workload: object): Binding =>
  ({ ...project, compose: undefined, workload: { mount: [], devices: [], ...workload } }) as unknown as Binding;
const launchOf = (manager: object): Plan['launch'] =>
  ({ program: { kind: 'image' }, manager }) as unknown as Plan['launch'];

test('a binding and a launch with the same access are judged alike', () => {
  const [driver, mounts] = ['container', [{ source: '/media' }]];
  const cases = [
    [{}, {}, []],
    [{ mount: mounts }, { mounts }, ['/media']],
    [{ devices: ['/dev/dri'] }, { devices: ['/dev/dri'] }, ['/dev/dri']],
    [{ container_root: 'unmapped' }, { root: 'unmapped' }, ['the user root']],
  ] as const;
  for (const [workload, manager, reach] of cases) {
    assert.deepEqual(machineReach({ binding: appWith({ driver, ...workload }), isRoot: true }), reach);
    assert.deepEqual(machineReach({ launch: launchOf({ driver, ...manager }), isRoot: true }), reach);
  }
});

test('a grant counts while the live containers have it', () => {
  const launch = launchOf({ driver: 'compose', grants: ['root', 'engine-socket'] });
  assert.deepEqual(machineReach({ binding: project, launch, isRoot: true }), ['engine-socket']);
});

test('under a root daemon, a process needs a user of its own', () => {
  assert.deepEqual(machineReach({ binding: appWith({}), isRoot: true }), ['the user root']);
  assert.deepEqual(machineReach({ binding: appWith({ user: 'shop' }), isRoot: true }), []);
});
