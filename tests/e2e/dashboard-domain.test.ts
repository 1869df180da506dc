import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { dashboardDomain } from '@idunn/schemas';
import { makeFleet } from './lib/fleet.ts';
import { addSite, orderIncidents, sitePorts, visit } from './lib/named-sites.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';
import { until } from './lib/until.ts';

const [SHOP, PAGE] = ['shop.example.localhost', 'idunn.example.localhost'];

test('the dashboard on a domain, beside a service', { skip: NO_PEBBLE }, async (t) => {
  const fleet = await makeFleet(t);
  const pebble = await startPebble(t, sitePorts(fleet));
  const root = await pebble.root();
  const url = `https://${PAGE}:${sitePorts(fleet).tlsPort}`;
  await addSite(fleet, 'shop', [SHOP], true);
  const daemon = await fleet.daemon();
  const exits = async (expected: number, line: string): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...line.split(' '));
    assert.equal(code, expected, out + err);
    return out + err;
  };
  const served = () =>
    until(
      () => visit(fleet, PAGE, root, new URL(url).host).catch(() => null),
      (answer) => answer?.status === 200 && answer.body.includes('id="root"'),
    );

  await t.test('it needs consent, and takes no service’s name', async () => {
    assert.match(await exits(3, `dashboard domain ${PAGE}`), /--agree-to-terms/);
    await appendFile(join(fleet.directory, 'fleet.toml'), pebble.fleetTable);
    await exits(0, 'up shop');
    assert.match(await exits(3, `dashboard domain ${SHOP}`), /The service shop has/);
  });

  await t.test('a name that points elsewhere is told, and works once it is corrected', async () => {
    await pebble.resolve(PAGE, '127.0.0.2');
    assert.match(await exits(1, `dashboard domain ${PAGE}`), /does not work yet/);
    await until(
      () => orderIncidents(fleet),
      (open) => open.length === 1,
    );
    assert.match(await exits(3, 'people invite bo'), /dashboard-domain-needed/);
    await pebble.resolve(PAGE, '127.0.0.1');
    assert.ok((await exits(0, `dashboard domain https://${PAGE.toUpperCase()}/`)).includes(url));
    await served();
    assert.equal((await visit(fleet, SHOP, root)).body, 'shop');
    assert.ok((await exits(0, 'open --print')).startsWith(url));
  });

  await t.test('a forge’s delivery of several megabytes passes the router', async () => {
    const webhook = JSON.parse(await exits(0, 'webhook shop --json')) as { url: string; secret: string };
    assert.equal(webhook.url, `${url}/hooks/shop`);
    const body = Buffer.alloc(5_000_000, ' ');
    const signature = createHmac('sha256', webhook.secret).update(body).digest('hex');
    const headers = { host: new URL(url).host, 'x-gitea-signature': signature };
    const place = { host: '127.0.0.1', port: sitePorts(fleet).tlsPort, servername: PAGE, path: '/hooks/shop' };
    const sent = request({ ...place, method: 'POST', headers, ca: root, agent: false }).end(body);
    const [answer] = (await once(sent, 'response')) as [IncomingMessage];
    assert.equal(answer.resume().statusCode, 202);
  });

  await t.test('people are invited, changed and removed', async () => {
    assert.ok((await exits(0, 'people invite Bo --role Developer --service shop')).startsWith(`${url}/#invite-`));
    assert.match(await exits(0, 'people change bo --role viewer'), /Bo +viewer +shop/);
    assert.match(await exits(3, 'people change bo --service observer'), /part of Idunn/);
    await exits(0, 'people link bo --lost');
    await exits(0, 'people remove bo');
    assert.match(await exits(0, 'people list'), /Nobody/);
  });

  await t.test('a port in use changes nothing', async () => {
    await using other = createServer().listen(0, '127.0.0.1');
    await once(other, 'listening');
    await exits(3, `dashboard domain ${PAGE} --listen 127.0.0.1:${(other.address() as AddressInfo).port}`);
    assert.equal(dashboardDomain.parse(JSON.parse(await exits(0, 'dashboard domain --json'))).url, url);
    await served();
  });

  await t.test('no service gets the name, not even for a path', async () => {
    assert.match(await exits(3, `domain add shop ${PAGE}`), /dashboard/);
    const file = join(fleet.directory, 'bindings/shop.toml');
    await writeFile(file, (await readFile(file, 'utf8')).replace(`"${SHOP}"]`, `"${PAGE}"]\nprefixes = ["/shop"]`));
    assert.match(await exits(3, 'up shop'), /dashboard/);
  });

  await t.test('a removed service leaves the certificate, and nobody keeps its name', async () => {
    await exits(0, 'people invite cy --service shop');
    await exits(0, 'down shop');
    await exits(0, 'remove shop --confirm shop');
    assert.match(await exits(0, 'people list'), /cy +viewer +none/);
  });

  await t.test('it comes back after the router, and after the daemon', async () => {
    const log = await readFile(join(fleet.work, 'logs/router.log'), 'utf8');
    process.kill(Number(/"pid":(\d+)/.exec(log)?.[1]), 'SIGKILL');
    await served();
    process.kill(daemon, 'SIGKILL');
    await fleet.daemon();
    await served();
    assert.equal(pebble.issued(), 2);
  });

  await t.test('its removal ends the route and its sessions', async () => {
    assert.match(await exits(0, 'dashboard domain --remove'), /has no domain/);
    await assert.rejects(visit(fleet, PAGE, root));
    assert.match(await exits(0, 'session list'), /Nobody/);
  });
});
