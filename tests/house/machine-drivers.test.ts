import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agentLookups, machineDriverUses } from './lib/machine-drivers.ts';
import { readRepository, repositoryOf } from './lib/repository.ts';

/** Where the daemon may use a machine driver, by the start of `FILE NAME`. Each serves the fleet, not a host. */
const EXCEPTIONS: Readonly<Record<string, string>> = {
  'drivers.ts host.drivers': 'it opens the host',
  'drivers.ts findBubblewrap': 'the fleet’s git driver reads a repository in a sandbox',
  'check-files.ts ': 'it checks drafts before a daemon or a host exists',
  'maintenance/': 'it archives and restores the fleet’s own records, without a running daemon',
  'backups/fleet-backup.ts ': 'it archives the fleet’s own records',
  'backups/from-region.ts ': 'it makes a backup from the region’s bucket',
  'region/': 'a member of a region is an authority that owns its host',
};

test('the daemon reaches a machine only through its host', () => {
  const repository = readRepository();
  const [uses, allowed] = [machineDriverUses(repository), Object.keys(EXCEPTIONS)];
  const forbidden = uses.filter((use) => !allowed.some((start) => use.startsWith(start)));
  const stale = allowed.filter((start) => !uses.some((use) => use.startsWith(start)));
  assert.deepEqual({ forbidden, stale, lookups: agentLookups(repository) }, { forbidden: [], stale: [], lookups: [] });
});

test('the rule sees each way to a machine driver, and lets types and the fleet’s drivers pass', () => {
  const exports = { '.': { source: './src/index.ts' }, './nomad': { source: './src/runtime/nomad/index.ts' } };
  const texts = {
    'package.json': '{}',
    'packages/drivers/package.json': JSON.stringify({ name: '@idunn/drivers', exports }),
    'packages/drivers/src/state/lease.ts': 'export function lease() {}\nexport class Lease {}',
    'packages/drivers/src/build/git/source.ts': 'export const git = 1;',
    'packages/daemon/src/a.ts': "import { git, type Lease, lease as taken } from '@idunn/drivers';",
    'packages/daemon/src/b.ts': "await import('@idunn/drivers/nomad'); hosts.local.drivers.lease; agents.at(name);",
    'packages/daemon/src/machines/c.ts': "import type { Lease } from '@idunn/drivers'; agents.at(name);",
  };
  const repository = repositoryOf(new Map(Object.entries(texts)));
  assert.deepEqual(machineDriverUses(repository), ['a.ts lease', 'b.ts @idunn/drivers/nomad', 'b.ts local.drivers']);
  assert.deepEqual(agentLookups(repository), ['packages/daemon/src/b.ts']);
});
