import assert from 'node:assert/strict';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { startFront } from '../../proofs/lib/authority-front.ts';
import { makeFleet } from './lib/fleet.ts';
import { addSite, certificateOf, orderIncidents, sitePorts, visit } from './lib/named-sites.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';

const SHOP = 'shop.example.test';

test('an authority that sheds load', { skip: NO_PEBBLE }, async (t) => {
  const fleet = await makeFleet(t);
  const pebble = await startPebble(t, sitePorts(fleet));
  const front = await startFront(t, pebble);
  await appendFile(join(fleet.directory, 'fleet.toml'), front.fleetTable);
  await addSite(fleet, 'shop', [SHOP], true);
  await fleet.daemon();

  await t.test('the first up gets its certificate, whether or not a shed request had spent its nonce', async () => {
    front.shed(['/dir', 'request'], ['/sign-me-up', 'answer'], ['/order-plz', 'request'], ['/certZ', 'answer']);
    const { code, out, err } = await fleet.idunn('up', 'shop');
    assert.equal(code, 0, out + err);
    assert.equal((await visit(fleet, SHOP, await pebble.root())).body, 'shop');
    assert.deepEqual([front.refused.shed, pebble.issued(), await orderIncidents(fleet)], [4, 1, []]);
  });

  await t.test('an order gives up on one that stays busy, and does not call that a rate limit', async () => {
    front.shed(...Array.from({ length: 20 }, () => ['/dir', 'request'] as const));
    const { out, err } = await fleet.idunn('certificate', 'renew', SHOP);
    assert.match(out + err, /answered 503: Service busy/);
    assert.equal(front.refused.shed, 4 + 9);
    assert.equal((await certificateOf(fleet, SHOP))?.failure?.code, 'certificate-authority-unreachable');
  });
});
