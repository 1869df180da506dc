import { test } from 'node:test';
import { noPostgres } from '@idunn/stores/testing';
import { NO_NOMAD, NOMAD_TABLE } from './lib/nomad.ts';
import { runOrders } from './lib/orders-scenario.ts';
import { ordersOn } from './lib/orders-server.ts';
import { reusedServer } from './lib/reused-server.ts';
import { NO_SERVER } from './lib/server.ts';

test('a PostgreSQL app runs under Nomad', { skip: NO_SERVER || NO_NOMAD || noPostgres() }, async (t) => {
  const server = await reusedServer({ nomad: true });
  await runOrders(t, await ordersOn(server, 'driver = "nomad"\nuser = "irc"', NOMAD_TABLE));
});
