import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEW } from '../../testing/samples.ts';
import { confirm } from './perform-lease.ts';
import type { Performing } from './performing.ts';

test('a deployment’s search for databases knows the accepted ones', async () => {
  const searches: unknown[] = [];
  async function strayDatabases(search: unknown): Promise<readonly string[]> {
    searches.push(search);
    return [];
  }
  const accept = ['no-backup:/tmp/cache.db'];
  const context = {
    target: 'blog',
    tx: { request: { kind: 'up', ref: null, accept } },
    library: { plan: async () => ({ ...NEW.plan, state: null, route: null }) },
    machine: { workload: { strayDatabases } },
  } as unknown as Performing;
  await confirm(context, {
    kind: 'confirm',
    plan: NEW.subject.plan,
    activation: 'act-1',
    searches: NEW.subject.release,
  });
  assert.partialDeepStrictEqual(searches, [{ accept }]);
});
