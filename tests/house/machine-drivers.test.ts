import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agentLookups, machineDriverUses } from './lib/machine-drivers.ts';
import { readRepository, repositoryOf } from './lib/repository.ts';

test('only the host uses the drivers of a machine', () => {
  const repository = readRepository();
  assert.deepEqual([...machineDriverUses(repository), ...agentLookups(repository)], []);
});

test('the rule sees each way to a machine driver, and lets types and the fleet’s drivers pass', () => {
  const exports = { '.': { source: './src/index.ts' }, './nomad': { source: './src/runtime/nomad/index.ts' } };
  const texts = {
    'package.json': '{}',
    'packages/drivers/package.json': JSON.stringify({ name: '@idunn/drivers', exports }),
    'packages/stores/src/lease.ts': 'export function lease() {}\nexport class Lease {}',
    'packages/drivers/src/build/git/source.ts': 'export const git = 1;',
    'packages/host/src/a.ts': "import { lease } from '@idunn/drivers';",
    'packages/agent/src/a.ts': "import { git, type Lease, lease as taken } from '@idunn/drivers';",
    'packages/daemon/src/b.ts': "await import('@idunn/drivers/nomad'); agents.at(name);",
    'packages/daemon/src/hosts/machines/c.ts': "import type { Lease } from '@idunn/drivers'; agents.at(name);",
  };
  const repository = repositoryOf(new Map(Object.entries(texts)));
  assert.deepEqual(machineDriverUses(repository), [
    'packages/agent/src/a.ts lease',
    'packages/daemon/src/b.ts @idunn/drivers/nomad',
  ]);
  assert.deepEqual(agentLookups(repository), ['packages/daemon/src/b.ts']);
});
