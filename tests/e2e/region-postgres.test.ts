import assert from 'node:assert/strict';
import { copyFile } from 'node:fs/promises';
import { test } from 'node:test';
import { copiedSince, declareEnded, isSafe, serviceIn, stageRegion } from '../../proofs/lib/region/stage.ts';
import { Writers } from '../../proofs/lib/region/writers.ts';
import { BREAKING, COMPATIBLE } from './lib/orders.ts';
import type { Host } from './lib/region.ts';
import { bindOrders, NO_REGION_DATABASE, ORDERS, ORDERS_ROOT } from './lib/region-orders.ts';

const UPLOADS = '[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"';

test('a service with a PostgreSQL store in a region', { skip: NO_REGION_DATABASE }, async (t) => {
  const stage = await stageRegion(t, { hosts: 2 });
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  const orders = await bindOrders(t, stage, 'files = "continuous"');
  const servesOn = ({ name }: Host) =>
    stage.until(`orders serves on ${name}`, ({ services: [one] }) => one?.home === name && isSafe(one));
  const count = async (where: string): Promise<number> =>
    (await orders.sql(`SELECT FROM orders WHERE ${where}`)).length;
  const order = (host: Host): Promise<string> => host.sh(`curl -fsX POST http://127.0.0.1:${ORDERS.port}/`);
  await web1.sh('idunn up orders');
  await servesOn(web1);

  await t.test('a drain under writes fails no request, and the worker, jobs and exec follow', async (step) => {
    const writers = new Writers(ORDERS, stage.hosts, 100);
    step.after(() => writers.stop());
    await writers.more(5);
    await web1.sh('idunn drain web1');
    assert.notEqual(serviceIn(await servesOn(web2), 'orders')?.arrival?.startMs ?? 0, 0);
    await writers.more(5);
    await writers.stop();
    assert.deepEqual([writers.failures, await count("part = 'entry'")], [[], writers.written.length]);
    await web1.sh('idunn drain web1 --end; idunn job run orders nightly');
    await web1.sh(`idunn exec orders --with-lease -- ${process.execPath} app.mjs job`);
    assert.equal(await count(`machine = '${web2.address}' AND part IN ('worker', 'job')`), 3);
  });

  await t.test('the next home migrates beside the old build, rolls back, and migrates alone', async () => {
    await orders.commit({ sql: COMPATIBLE });
    await web1.sh('idunn up orders');
    await web1.sh('idunn rollback orders');
    await orders.commit({ sql: BREAKING });
    await web1.sh('idunn up orders');
    assert.equal((await orders.sql('SELECT FROM migrations')).length, 4);
    await order(web1);
  });

  await t.test('a backup is restored on another machine, to which the service moved while it was down', async () => {
    const before = await count("part = 'web'");
    await web2.sh('idunn backup orders --to /srv/orders.tar.gz');
    await order(web2);
    await web2.sh('idunn down orders');
    await web2.client().askRegion({ action: 'move', service: 'orders', to: 'web1' });
    await stage.until('orders has moved', ({ services: [one] }) => one?.home === 'web1' && one.settled);
    await copyFile(web2.path('/srv/orders.tar.gz'), web1.path('/srv/orders.tar.gz'));
    await web1.sh('idunn restore orders --from /srv/orders.tar.gz');
    assert.equal(await count("part = 'web'"), before);
    await web1.sh('idunn up orders');
    await order(web2);
    assert.match((await web1.run(['idunn', 'restore', 'orders', '--at', '5s'])).err, /no copy of orders/);
  });

  const whyNotUp = async (): Promise<string> => {
    const { out, err } = await web1.run(['idunn', 'up', 'orders']);
    return (out + err).replaceAll(/\s+/g, ' ');
  };
  const bootWhileDown = async (damage: string): Promise<void> => {
    await web1.sh('idunn down orders');
    const { services } = await stage.until('orders is down', ({ services: [one] }) => one?.state === 'down');
    await orders.sql(damage, 'idunn');
    await web1.reboot();
    await stage.until(
      'web1 is back',
      ({ services: [one] }) => one !== undefined && one.settled && one.stamp !== services[0]?.stamp,
    );
  };

  await t.test('I15: a boot does not hide that the server went back in time', async () => {
    await bootWhileDown(`UPDATE idunn.lease SET epoch = 0, claim = claim || '{"highestEpoch": 0}'`);
    assert.match(await whyNotUp(), /a copy from before the last start.*--new-state/);
    await web1.sh('idunn up orders --new-state');
    await order(web2);
  });

  await t.test('I15: nor does a deployment after it replace a dropped database with an empty one', async () => {
    await bootWhileDown('DROP DATABASE orders WITH (FORCE)');
    assert.match(await whyNotUp(), /was dropped|"orders" does not exist/);
    assert.deepEqual(await orders.sql("SELECT FROM pg_database WHERE datname = 'orders'", 'idunn'), []);
    await web1.sh('idunn restore orders --from /srv/orders.tar.gz; idunn up orders');
    await order(web2);
  });

  await t.test('beside files it fails over after an end proof, with every row', async () => {
    await orders.commit({ recipe: UPLOADS });
    await web1.sh('idunn up orders');
    await web1.sh(`mkdir -p ${ORDERS_ROOT}/uploads; echo photo > ${ORDERS_ROOT}/uploads/a`, { user: 'orders' });
    await copiedSince(web1, 'orders', Date.now());
    await order(web1);
    const before = await count("part = 'web'");
    await web1.powerOff();
    await stage.until('web1 is silent', ({ machines }) => machines.some(({ state }) => state === 'silent'));
    await declareEnded(stage, web1);
    assert.equal(serviceIn(await servesOn(web2), 'orders')?.came?.how, 'ended');
    await order(web2);
    assert.deepEqual(
      [await count("part = 'web'"), await web2.sh(`cat ${ORDERS_ROOT}/uploads/a`)],
      [before + 1, 'photo\n'],
    );
  });
});
