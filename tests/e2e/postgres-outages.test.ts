import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { inSession } from '@idunn/stores';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { makeFleet } from './lib/fleet.ts';
import { addOrders, COMPATIBLE } from './lib/orders.ts';
import { until } from './lib/until.ts';

test('a server that is not set, down, exchanged or emptied is named as such', { skip: noPostgres() }, async (t) => {
  const fleet = await makeFleet(t);
  const [server, empty] = [await startPostgres(), await startPostgres()];
  t.after(() => Promise.all([server.stop(), empty.stop()]));
  await fleet.daemon();
  const orders = await addOrders(fleet, server.url, { overlap: false });
  const setSecret = [fleet.command, '--fleet', fleet.directory, 'secret', 'set', 'orders', 'postgres'];
  const use = (input: string): unknown => execFileSync(process.execPath, setSecret, { input });
  const writes = () =>
    until(
      () =>
        fetch(orders.url, { method: 'POST' }).then(
          ({ ok }) => ok,
          () => false,
        ),
      Boolean,
    );
  async function up(expected: RegExp, ...flags: string[]): Promise<void> {
    const { out, err } = await fleet.idunn('up', 'orders', ...flags);
    assert.match(out + err, expected);
    assert.doesNotMatch(out + err, /admin-password/);
  }

  await fleet.idunn('secret', 'remove', 'orders', 'postgres');
  await up(/idunn postgres setup orders[^]*idunn secret set orders postgres/);
  use(server.url.replace('@', '2@'));
  await up(/password authentication failed/);
  use(`psql '${server.url}'`);
  await server.restart(() => up(/ECONNREFUSED/));
  await up(/✔ admitted/);
  assert.match((await fleet.idunn('secret', 'remove', 'orders', 'postgres')).err, /secret-in-use/);
  await orders.migrate(COMPATIBLE);
  await server.restart(() => up(/ECONNREFUSED/));
  await writes();

  use(empty.url);
  await up(/is gone.*name the right server/);
  use(server.url);
  await writes();

  await inSession(server.superuserUrl, (session) => session.query('DROP DATABASE orders WITH (FORCE)'));
  await up(/is gone.*was dropped/);
  await up(/✔ admitted/, '--new-state');
  await writes();
  use(empty.url);
  await up(/✔ admitted/, '--new-state');
  await writes();
});
