import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterHost } from '@idunn/host';
import type { DaemonContext } from '../../core/context.ts';
import { Clusters } from './clusters.ts';

test('K4: a cluster that left fleet.toml while no daemon ran is never taken for the daemon’s machine', async (t) => {
  const list = t.mock.fn(async () => [{ key: { id: 'web' }, value: { target: 'web', machine: 'prod', draining: [] } }]);
  const context = {
    fleet: { last: { fleet: {} } },
    store: { list },
    machine: { name: 'local' },
    machines: { entry: () => null },
  } as unknown as DaemonContext;
  const clusters = new Clusters(
    context,
    async () => ({ link: { onStanding() {} }, close() {} }) as unknown as ClusterHost,
  );
  await clusters.follow();
  await clusters.follow();
  assert.deepEqual(clusters.at('prod')?.link.standing(), { kind: 'removed', destroyed: false });
  assert.equal(list.mock.callCount(), 1);
});
