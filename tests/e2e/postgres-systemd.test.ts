import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noPostgres } from '@idunn/stores/testing';
import { ordersClient, runOrders } from './lib/orders-scenario.ts';
import { ordersOn } from './lib/orders-server.ts';
import { reusedServer } from './lib/reused-server.ts';
import { NO_SERVER } from './lib/server.ts';

test('a PostgreSQL app runs as units of dynamic users', { skip: NO_SERVER || noPostgres() }, async (t) => {
  const place = await ordersOn(await reusedServer(), 'driver = "systemd"');
  await runOrders(t, place);

  await t.test('two builds that overlap have different users', async () => {
    const { succeeds } = ordersClient(place);
    const user = () => succeeds('exec', 'orders', '--', 'id', '-u');
    const before = await user();
    await place.migrate('SELECT 1');
    await succeeds('up', 'orders');
    assert.notEqual(await user(), before);
  });
});
