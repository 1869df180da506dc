import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { makeFleet, type Outcome, refusalOf } from './lib/fleet.ts';
import { addOrders, BREAKING, COMPATIBLE, migrationsFile } from './lib/orders.ts';

/** A rehearsal's server is reached through a Unix socket, so this statement fails only on the live one. */
const FAILS_LIVE = 'SELECT 1 / (inet_server_port() IS NULL)::int';

test('the ways back from a migration of PostgreSQL are those that the refusals name', {
  skip: noPostgres(),
}, async (t) => {
  const fleet = await makeFleet(t);
  const server = await startPostgres();
  t.after(() => server.stop());
  await fleet.daemon();
  const { url } = await addOrders(fleet, server.url);
  const idunn = async (command: string, expected: string): Promise<Outcome> => {
    const { out, err } = await fleet.idunn(...command.split(' '), '--json');
    const outcome = JSON.parse(out.trimEnd().split('\n').at(-1) || '{}') as Outcome;
    assert.equal(outcome.outcome, expected, out + err);
    return outcome;
  };
  const up = async (expected: string, ...later: string[]): Promise<Outcome> => {
    await fleet.commit({ 'orders/migrations.json': migrationsFile(...later) });
    return idunn('up orders', expected);
  };
  const order = async (): Promise<void> => assert.equal((await fetch(url, { method: 'POST' })).status, 200);
  const count = async (): Promise<number> =>
    ((await (await fetch(`${url}/orders`)).json()) as { part: string }[]).filter(({ part }) => part === 'web').length;

  await idunn('up orders', 'admitted');
  await order();

  await t.test(
    'a failed run with overlap restores nothing, and a failed exclusive run restores the backup',
    async () => {
      const kept = await up('aborted', COMPATIBLE, FAILS_LIVE);
      assert.match(refusalOf(kept).reason, /the database keeps/);
      assert.ok(refusalOf(kept).remedy.includes(`--from ${kept.migration?.backup}`));
      await order();
      const undone = await up('rolled-back', COMPATIBLE, BREAKING, FAILS_LIVE);
      assert.deepEqual([undone.migration?.step, await count()], ['restored', 2]);
    },
  );

  await t.test('a rollback across a breaking change needs the pair or the backup', async () => {
    await up('admitted', COMPATIBLE, BREAKING);
    await order();
    const { code, remedy } = refusalOf(await idunn('rollback orders', 'aborted'));
    assert.equal(code, 'contract-breaking');
    const [, check = '', down = '', restore = '', back = '', allowed = ''] =
      /run: idunn (.+) && idunn (.+) && idunn (.+) && idunn (.+) ;.*: idunn (.+)$/.exec(remedy) ?? [];
    await idunn(allowed, 'admitted');
    assert.equal(await count(), 3);
    assert.equal((await fleet.idunn(...check.split(' '))).code, 0);
    await idunn(down, 'done');
    await idunn(restore, 'done');
    await idunn(back, 'admitted');
    assert.equal(await count(), 2);
  });

  await t.test('the service gains files beside its database, also after a failed try', async () => {
    const files = '[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"\n[release_command]';
    await fleet.edit('deployment/orders.toml', (text) => text.replace('[release_command]', files));
    await up('rolled-back', COMPATIBLE, BREAKING, FAILS_LIVE);
    const { migration } = await up('admitted', COMPATIBLE);
    assert.deepEqual([migration?.overlap, await count()], [undefined, 2]);
  });
});
