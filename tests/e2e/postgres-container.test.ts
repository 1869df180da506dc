import assert from 'node:assert/strict';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { makeFleet } from './lib/fleet.ts';
import { addOrders, ordersTables, rebindOrders } from './lib/orders.ts';
import { inFleet, ordersClient, runOrders } from './lib/orders-scenario.ts';
import { NO_PODMAN, serveImages, startPodman } from './lib/podman.ts';
import { until } from './lib/until.ts';

const argvOf = (part: string): string => JSON.stringify([process.execPath, 'app.mjs', part]);
const DOCKERFILE = `FROM node:26\nWORKDIR /app\nCOPY . .\nCMD ${argvOf('web')}\n`;
const RECIPE = `schema = "idunn.recipe/v1"
target = "orders"
[service]
image = { dockerfile = "orders/Dockerfile", context = "orders", seal = "layers" }
port = 3000
required_environment = ["DATABASE_URL"]
protocol = "http"
routed = true
[health]
kind = "http"
path = "/"
${ordersTables((part) => `args = ${argvOf(part)}`)}`;

test('a Dockerfile app in its own network reaches a server on loopback', {
  skip: NO_PODMAN || noPostgres(),
}, async (t) => {
  await using server = await startPostgres();
  const fleet = await makeFleet(t);
  const hub = await serveImages(t, { 'library/node:26': { programs: [process.execPath] } });
  const { podman, socket } = await startPodman(t, hub.address);
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${socket}"\n`);
  const daemon = await fleet.daemon();
  const place = inFleet(fleet, await addOrders(fleet, server.url));
  await fleet.commit({ 'orders/Dockerfile': DOCKERFILE, 'deployment/orders.toml': RECIPE });
  await rebindOrders(fleet, (text) =>
    text
      .replace(/\[interpreter\.node\]\n.*/, '[runner.dockerfile]\nkind = "dockerfile"\nregistries = ["docker.io"]')
      .replace('single_process = true', 'driver = "container"')
      .replace(/^PORT = .*/m, ''),
  );
  const { ask, succeeds } = ordersClient(place);
  const relays = async () =>
    (await place.run(['pgrep', '-f', `outer-relay.* ${fleet.runtime}/`])).out.match(/\d+/g) ?? [];
  const whenServing = () =>
    until(
      () => place.run(['curl', '-sf', place.url]),
      ({ code }) => code === 0,
    );
  await runOrders(t, place);

  await t.test('the engine knows no login', async () => {
    const containers = (await podman('ps', '--quiet')).trim().split('\n');
    assert.doesNotMatch(await podman('inspect', ...containers), /postgresql:/);
  });

  await t.test('the way to the server outlives the daemon, and the next daemon repairs it', async () => {
    const before = await ask('/');
    process.kill(daemon, 'SIGKILL');
    await server.restart();
    await whenServing();
    await fleet.daemon();
    const [relay] = await until(relays, ({ length }) => length === 1);
    process.kill(Number(relay), 'SIGKILL');
    await until(relays, ([next]) => next !== undefined && next !== relay);
    await whenServing();
    assert.deepEqual(await ask('/'), before);
  });

  await t.test('a gated container has it too, and no relay outlives the service', async () => {
    await rebindOrders(fleet, (text) => text.replace('overlap = true', ''));
    await succeeds('up', 'orders');
    await succeeds('exec', 'orders', '--with-lease', '--', process.execPath, 'app.mjs', 'job');
    await succeeds('down', 'orders');
    await until(relays, ({ length }) => length === 0);
  });
});
