import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { Client } from 'pg';
import { makeFleet, type Outcome, refusalOf } from './lib/fleet.ts';
import { addOrders } from './lib/orders.ts';
import { until } from './lib/until.ts';

const skip = noPostgres();

async function fleetOn(t: TestContext, serverUrl: string) {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const { url } = await addOrders(fleet, serverUrl);
  return {
    fleet,
    url,
    login: async (): Promise<string> => ((await (await fetch(`${url}/login`)).json()) as { url: string }).url,
    up: async (expected: string): Promise<Outcome> => {
      const { out, err } = await fleet.idunn('up', 'orders', '--json');
      const outcome = JSON.parse(out.trimEnd().split('\n').at(-1) ?? '') as Outcome;
      assert.equal(outcome.outcome, expected, out + err);
      return outcome;
    },
  };
}

async function logsIn(url: string): Promise<boolean> {
  const client = new Client(url).on('error', () => {});
  try {
    await client.connect();
    return true;
  } catch (fault) {
    assert.match((fault as { code: string }).code, /^(28|42501|57P01)/);
    return false;
  } finally {
    await client.end();
  }
}

test('a service returns, changes its overlap, and leaves and regains PostgreSQL', { skip }, async (t) => {
  const server = await startPostgres();
  t.after(() => server.stop());
  const { fleet, url, login, up } = await fleetOn(t, server.url);
  const [binding, recipe] = [join(fleet.directory, 'bindings/orders.toml'), 'deployment/orders.toml'];
  const [bound, asked] = [await readFile(binding, 'utf8'), await readFile(join(fleet.repository, recipe), 'utf8')];
  const order = async (): Promise<number> => (await fetch(url, { method: 'POST' })).status;
  await up('admitted');
  const first = await login();

  // Its worker exits at once, which shows only after the lease and the route have moved.
  await fleet.commit({
    [recipe]: asked
      .replace('["worker"]', '["probe"]')
      .replace('settle_ms = 300', 'settle_ms = 20000\nrehearse = false'),
  });
  await up('rolled-back');
  assert.deepEqual([await login(), await order()], [first, 200]);

  await writeFile(binding, bound.replace('overlap = true', 'overlap = false'));
  await up('rolled-back');
  assert.deepEqual([await logsIn(first), await order()], [false, 200]);

  await fleet.commit({ [recipe]: asked });
  await up('admitted');
  const gated = await login();

  await writeFile(binding, bound.replace(/\[state\][^[]*/, '').replace('{state-url:db}', server.url));
  await fleet.commit({ [recipe]: asked.slice(0, asked.indexOf('[[state.store]]')) });
  await up('admitted');
  await until(
    () => logsIn(gated),
    (isOpen) => !isOpen,
  );

  await writeFile(binding, bound);
  await fleet.commit({ [recipe]: asked });
  await up('admitted');
  assert.equal(await order(), 200);
});

test('a takeover locks the other fleet out, and that fleet opens no new role', { skip }, async (t) => {
  const server = await startPostgres();
  t.after(() => server.stop());
  const [one, other] = [await fleetOn(t, server.url), await fleetOn(t, server.url)];
  await one.up('admitted');
  assert.equal(refusalOf(await other.up('rejected'))?.code, 'foreign-claim');
  const takeOver = async ({ fleet }: typeof one, from: typeof one): Promise<void> => {
    const taken = await fleet.idunn('takeover', 'orders', '--confirm', `${from.fleet.id}/orders`);
    assert.equal(taken.code, 0, taken.out + taken.err);
  };
  const look = async () => {
    const status = await one.fleet.client.status('orders');
    return status.ok ? status.value.targets[0] : undefined;
  };
  const first = await one.login();
  await takeOver(other, one);
  await other.up('admitted');
  const second = await other.login();
  for (const { pid } of (await look())?.admitted?.processes ?? []) process.kill(pid, 'SIGKILL');
  await until(look, (view) => view?.incidents.some(({ code }) => code === 'foreign-claim') === true);
  assert.deepEqual([await logsIn(first), await logsIn(second)], [false, true]);

  // The waiting restart goes on.
  await takeOver(one, other);
  await until(look, (view) => view?.health === 'healthy' && view.transaction === null);
  assert.deepEqual([await logsIn(second), await logsIn(await one.login())], [false, true]);
});
