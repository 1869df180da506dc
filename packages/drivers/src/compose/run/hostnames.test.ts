import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ComposeModel } from '../model.ts';
import { fixedHostname, hostnamesToInherit, withHostnames } from './hostnames.ts';

const volumes = [{ type: 'volume', source: 'queue', target: '/var/lib/rabbitmq' }];
const model: ComposeModel = {
  services: {
    queue: { volumes },
    named: { volumes, hostname: 'own' },
    scaled: { volumes, scale: 2 },
    proxy: { volumes: [...volumes, { type: 'bind', source: '/run/docker.sock', target: '/run/docker.sock' }] },
    web: {},
  },
};
const project = { target: 'shop', model, written: model };

test('each single container with a volume gets a fixed host name', () => {
  const names = Object.values(withHostnames(model, project).services).map((service) => service['hostname']);
  assert.deepEqual(names, [fixedHostname('shop', 'queue'), 'own', undefined, undefined, undefined]);
});

test('a container that Docker has named passes that name on, because its data lies under it', () => {
  const containers = Object.keys(model.services).map((service) => ({ service, hostname: '0123456789ab' }));
  const inherited = hostnamesToInherit(project, containers);
  assert.deepEqual(inherited, { queue: '0123456789ab' });
  assert.equal(withHostnames(model, project, inherited).services['queue']?.['hostname'], '0123456789ab');
  assert.deepEqual(hostnamesToInherit(project, [{ service: 'queue', hostname: fixedHostname('shop', 'queue') }]), {});
});
