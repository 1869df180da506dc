import { test } from 'node:test';
import { noPostgres } from '@idunn/drivers/testing';
import { NO_NOMAD, NOMAD_SERVER, NOMAD_TABLE, startNomad } from './lib/nomad.ts';
import { runOrders } from './lib/orders-scenario.ts';
import { ordersOn } from './lib/orders-server.ts';
import { bootServer, NO_SERVER } from './lib/server.ts';

test('a PostgreSQL app runs under Nomad', { skip: NO_SERVER || NO_NOMAD || noPostgres() }, async (t) => {
  const server = await bootServer(t, NOMAD_SERVER);
  await startNomad(server);
  await runOrders(t, await ordersOn(server, 'driver = "nomad"\nuser = "irc"', NOMAD_TABLE));
});
