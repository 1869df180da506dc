import assert from 'node:assert/strict';
import { chmod } from 'node:fs/promises';
import { test } from 'node:test';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { addOrders, rebindOrders, storeServerUrl } from './lib/orders.ts';
import { inFleet, ordersClient, runOrders } from './lib/orders-scenario.ts';

test('a PostgreSQL app runs as plain processes', { skip: needsGroups || noPostgres() }, async (t) => {
  await using server = await startPostgres();
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const place = inFleet(fleet, await addOrders(fleet, server.url));
  const { ask, crash, succeeds } = ordersClient(place);
  const login = async (): Promise<string> => (await ask<{ url: string }>('/login')).url;
  await runOrders(t, place);

  await t.test('a restart after a crash gets the server’s address of today', async () => {
    storeServerUrl(fleet, server.url.replace('127.0.0.1', 'localhost'));
    await crash();
    assert.match(await login(), /@localhost:/);
  });

  await t.test('up replaces a process only if its URL has changed, here to a Unix socket', async () => {
    const before = await login();
    await succeeds('up', 'orders');
    assert.equal(await login(), before);
    await chmod(server.directory, 0o711);
    storeServerUrl(fleet, `${server.url}?host=${server.directory}`);
    await succeeds('up', 'orders');
    assert.match(await login(), /\?host=/);
    await place.migrate('CREATE TABLE by_socket ()');
    await succeeds('up', 'orders');
  });

  await t.test('without overlap, with a probe command, and with a rehearsal in the machine’s network', async () => {
    await rebindOrders(fleet, (text) => `${text.replace('overlap = true', '')}[rehearsal]\nnetwork = true\n`);
    const probe = 'kind = "command"\nroute_path = "/"\nargv = ["node", "app.mjs", "probe"]';
    await fleet.edit('deployment/orders.toml', (text) => text.replace('kind = "http"\npath = "/"', probe));
    await succeeds('up', 'orders');
    await crash();
    await ask('/', 'POST');
  });
});
