import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeFleet, type Ran } from './lib/fleet.ts';
import { addShop, outcomesOf } from './lib/shop.ts';

const told = (ran: Ran): string =>
  `${ran.code}: ${outcomesOf(ran)
    .map(({ target, outcome }) => `${target} ${outcome}`)
    .join(', ')}`;

test('commands over several targets, now and later', async (t) => {
  const fleet = await makeFleet(t);
  const shop = await addShop(fleet, { web: 'store', store: null });
  await fleet.daemon();

  await t.test('a target brings its provider along, and a repeat follows the first', async () => {
    const plan = await fleet.idunn('plan', 'profile:shop');
    assert.match(plan.out, /store +[0-9a-f]{40}\n +web +[0-9a-f]{40} +after store\n/, plan.err);
    const words = ['up', 'web', '--operation-id', 'first', '--json'];
    const first = await fleet.idunn(...words);
    assert.equal(told(first), '0: store admitted, web admitted', first.out);
    const transactions = (ran: Ran) => outcomesOf(ran).map(({ transaction }) => transaction);
    assert.deepEqual(transactions(await fleet.idunn(...words)), transactions(first));
    assert.match((await fleet.idunn('down', 'profile:shop', '--operation-id', 'first')).err, /operation-conflict/);
  });

  await t.test('a schedule is listed, can be withdrawn, and deploys the commit that it showed', async () => {
    const commit = await shop.release(2, ['store']);
    const later = await fleet.idunn('up', 'store', '--at', '12:00', '--time-zone', 'Asia/Tokyo');
    assert.match(later.out, new RegExp(`12:00:00 Asia/Tokyo = \\S+ 03:00:00 UTC.*\n +store +${commit}`), later.err);
    const [id = ''] = /batch:\w+/.exec(later.out) ?? [];
    assert.match((await fleet.idunn('status', 'store')).out, new RegExp(`${id}.* due `));
    assert.equal(told(await fleet.idunn('cancel', id, '--json')), '5: store cancelled');

    const at = { time: new Date(Date.now() + 2_000).toISOString(), timeZone: 'UTC' };
    const targets = [{ target: 'store', ref: null }];
    const soon = await fleet.client.submitBatch({ operationId: 'soon', kind: 'up', title: 'up store', targets, at });
    assert.ok(soon.ok, JSON.stringify(soon));
    await shop.release(3, ['store']);
    assert.equal(told(await fleet.idunn('status', soon.value.id, '--watch', '--json')), '0: store admitted');
    assert.equal((await shop.ask('store')).version, 2);
  });

  await t.test('a provider that fails leaves its dependent alone', async () => {
    await fleet.commit({ 'store/main.mjs': 'process.exit(1);' });
    const ran = await fleet.idunn('up', 'profile:shop', '--json');
    assert.equal(told(ran), '5: store aborted, web skipped');
    const id = outcomesOf(ran).at(-1)?.batch ?? '';
    assert.match((await fleet.idunn('status', id)).out, /web +skipped +web comes after store, which ended aborted/);
  });

  await t.test('a restart begins with providers, and down with dependents', async () => {
    assert.equal(told(await fleet.idunn('restart', 'profile:shop', '--json')), '0: store admitted, web admitted');
    const down = await fleet.idunn('down', 'profile:shop');
    assert.match(down.out, /web is down.*store is down.*down profile:shop ended after .*: 2 done\.\n$/s, down.err);
  });

  await t.test('a batch does not undo a removal that came while it waited', async () => {
    await shop.release(4, ['store']);
    await fleet.idunn('freeze', 'engage', 'store', '--reason', 'wait');
    const words = ['up', 'profile:shop', '--operation-id', 'waits', '--json'];
    const detached = outcomesOf(await fleet.idunn(...words, '--detach'));
    assert.match(detached.map(({ transaction }) => `${transaction}`).join(), /^tx-\w+,null$/);
    assert.equal((await fleet.idunn('remove', 'web', '--confirm', 'web')).code, 0);
    await fleet.idunn('freeze', 'clear', 'store');
    assert.equal(told(await fleet.idunn(...words)), '3: store admitted, web skipped');
  });

  await t.test('fleet down cancels a schedule', async () => {
    await fleet.idunn('up', 'web', '--at', '12:00');
    const down = await fleet.idunn('fleet', 'down');
    assert.match(`${down.code} ${down.err}`, /^0 Cancelled batch:\w+: up web\./);
  });
});
