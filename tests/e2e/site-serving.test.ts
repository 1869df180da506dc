import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { endFleet, fleetProcesses } from '../../scripts/lib/end-fleet.mjs';
import { makeFleet } from './lib/fleet.ts';
import { NO_HAPROXY, startHaproxy } from './lib/haproxy.ts';
import { sitePorts, visit } from './lib/named-sites.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';
import { addSite } from './lib/static-site.ts';
import { until } from './lib/until.ts';

const NAME = 'shop.example.test';

test('sites behind the router and HAProxy, to the end of the fleet', { skip: NO_PEBBLE || NO_HAPROXY }, async (t) => {
  const fleet = await makeFleet(t);
  const { tlsPort, httpPort } = sitePorts(fleet);
  const [pebble, haproxy] = await Promise.all([startPebble(t, { tlsPort, httpPort }), startHaproxy(t)]);
  const root = await pebble.root();
  await appendFile(join(fleet.directory, 'fleet.toml'), `${pebble.fleetTable}\n${haproxy.toml}`);
  const routes = {
    shop: `listen = { port = ${tlsPort} }\nnames = ["${NAME}"]\n[route.tls]\nacme = true`,
    blog: `listen = { port = ${httpPort} }\ndriver = "haproxy"`,
  };
  for (const [target, route] of Object.entries(routes)) await addSite(fleet, target, route);
  const succeeds = async (...words: readonly string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, `${out}${err}`);
    return out;
  };
  const running = () => fleetProcesses({ fleet: fleet.directory, runtime: fleet.runtime });
  const pages = (): Promise<string> =>
    Promise.all([visit(fleet, NAME, root), fetch(`http://127.0.0.1:${httpPort}/`).then((one) => one.text())]).then(
      ([shop, blog]) => `${shop.body} ${blog}`,
      String,
    );
  await fleet.daemon();

  await t.test('one file server serves both, one of them with a certificate by ACME', async () => {
    await Promise.all([succeeds('up', 'shop'), succeeds('up', 'blog')]);
    assert.equal(await pages(), 'shop blog');
    const servers = running().filter(({ what }) => what === 'file server');
    assert.equal(servers.length, 1);
    assert.match((await fleet.idunn('doctor')).out, new RegExp(`file server +pid ${servers[0]?.pid} answers`));
  });

  await t.test('after the end of every process the next daemon serves them again', async () => {
    await endFleet({ fleet: fleet.directory, runtime: fleet.runtime, graceMs: 0 });
    assert.deepEqual(running(), []);
    await fleet.daemon();
    await until(pages, (said) => said === 'shop blog');
  });

  await t.test('a proxy that stops is an incident of its site', async () => {
    await haproxy.stop();
    await until(
      () => fleet.client.incidents(),
      (open) => open.ok && open.value.incidents.some(({ code }) => code === 'proxy-unreachable'),
    );
    await haproxy.start();
  });

  await t.test('the server and the sites go with the fleet', async () => {
    await succeeds('fleet', 'remove', '--confirm', fleet.id);
    assert.deepEqual(running(), []);
    for (const place of ['releases', 'state', 'logs']) assert.equal(existsSync(join(fleet.work, place)), false, place);
  });
});
