import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { needsGroups } from './lib/groups.ts';
import { addOrders } from './lib/orders.ts';
import { inFleet, ordersClient, runOrders } from './lib/orders-scenario.ts';
import { makeFleetWithAgent } from './lib/routed-agent.ts';
import { until } from './lib/until.ts';

test('a PostgreSQL app runs on an agent’s machine', { skip: needsGroups || noPostgres() }, async (t) => {
  await using server = await startPostgres();
  const raven = await makeFleetWithAgent(t);
  const { fleet, fails } = raven;
  await raven.add();
  const place = inFleet(fleet, await addOrders(fleet, server.url));
  const { ask, crash, succeeds } = ordersClient(place);
  const grant = (...powers: string[]) => raven.grant(['orders'], ['route', ...powers], [join(fleet.work, 'orders')]);
  await raven.place('orders');
  await grant();
  await raven.start();
  const refusal = await fails('up', 'orders');
  const needed = ['secrets', 'migrations', 'backups', 'restore'];
  for (const power of needed) assert.match(refusal, new RegExp(`powers = .*"${power}"`));
  await grant(...needed, 'exec');
  await runOrders(t, place);

  await t.test('a restarted agent gets the server’s URL with its first call', async () => {
    // A busy agent may answer late at first. Idunn then reads nothing of its machine, not even the route.
    const isVerified = () =>
      succeeds('verify', 'orders').then(
        () => true,
        (error) => (String(error).includes('the route could not be read') ? false : Promise.reject(error)),
      );
    for (const first of [() => until(isVerified, Boolean), () => succeeds('backup', 'orders'), crash]) {
      await raven.stop('SIGKILL');
      await raven.start();
      await first();
    }
    await ask('/', 'POST');
  });

  await t.test('the service is removed with its database', async () => {
    await succeeds('remove', 'orders', '--delete-state', '--no-backup', '--confirm', 'orders');
    const left = await place.run([
      'psql',
      server.url,
      '-Atc',
      "SELECT count(*) FROM pg_roles WHERE rolname ~ '^orders'",
    ]);
    assert.equal(left.out, '0\n');
  });
});
