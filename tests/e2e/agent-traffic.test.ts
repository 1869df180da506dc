import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { addSite, certificateOf, orderIncidents, sitePorts, visit } from './lib/named-sites.ts';
import { makeNetwork } from './lib/network.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';
import { makeFleetWithAgent } from './lib/routed-agent.ts';
import { until } from './lib/until.ts';
import { ask } from './lib/world.ts';

const SHOP = 'shop.example.test';

test('an agent orders certificates by ACME, and serves those in files', { skip: NO_PEBBLE }, async (t) => {
  const raven = await makeFleetWithAgent(t);
  const { fleet, home, succeeds, fails } = raven;
  const pebble = await startPebble(t, sitePorts(fleet));
  const root = await pebble.root();
  await appendFile(join(fleet.directory, 'fleet.toml'), pebble.fleetTable);
  await addSite(fleet, 'shop', [SHOP], true);
  await raven.place('shop');
  await raven.add();
  await raven.grant(['shop'], ['route']);
  await raven.start();
  assert.match(await fails('up', 'shop'), /powers = \["route", "acme"\]/);
  await raven.grant(['shop'], ['route', 'acme'], [dirname(pebble.caFile)]);
  assert.match(await succeeds('up', 'shop'), /has a certificate/);
  const first = await visit(fleet, SHOP, root);
  assert.equal(first.body, 'shop');
  const kept = join(home, 'agent/acme/certificates');
  assert.deepEqual([readdirSync(kept), existsSync(join(fleet.work, 'state/acme'))], [[SHOP], false]);

  await raven.stop('SIGKILL');
  await until(
    () => certificateOf(fleet, SHOP),
    (listed) => listed === undefined,
  );
  assert.deepEqual([await visit(fleet, SHOP, root), await orderIncidents(fleet)], [first, []]);
  await raven.start();
  await until(() => certificateOf(fleet, SHOP), Boolean);
  await succeeds('certificate', 'renew', SHOP);
  await until(
    () => visit(fleet, SHOP, root),
    ({ serial }) => serial !== first.serial,
  );

  // The same certificate as a file. It is no longer ordered.
  const pem = join(fleet.work, 'tls/pair.pem');
  await mkdir(dirname(pem));
  await writeFile(pem, await readFile(join(kept, SHOP, 'certificate.pem')), { mode: 0o600 });
  await succeeds('down', 'shop');
  await succeeds('remove', 'shop', '--confirm', 'shop');
  assert.deepEqual(readdirSync(kept), []);
  await addSite(fleet, 'blog', [SHOP], false);
  await raven.place('blog', (text) => text.replace('acme = true', `certificate = "${pem}"\nkey = "${pem}"`));
  await raven.grant(['blog'], ['route']);
  assert.match(await fails('up', 'blog'), /has not allowed \S+pair\.pem/);
  await raven.grant(['blog'], ['route'], [dirname(pem)]);
  await succeeds('up', 'blog');
  assert.equal((await visit(fleet, SHOP, root)).body, 'blog');
});

const skip = spawnSync('unshare', ['--net', 'nft', 'list', 'tables']).status !== 0 && 'it needs root and nft';

test('an agent opens its own firewall for a route, and restores the rule when it starts', { skip }, async (t) => {
  const { hub: address, inHub } = await makeNetwork(t);
  const raven = await makeFleetWithAgent(t, inHub);
  const { fleet, succeeds, fails } = raven;
  const nft = (line: string): string => execFileSync('env', [...inHub, 'nft', line], { encoding: 'utf8' });
  const documented = /```nft\n([^`]+)```/.exec(
    await readFile(new URL('../../docs/guides/server.md', import.meta.url), 'utf8'),
  );
  const port = sitePorts(fleet).tlsPort;
  await addSite(fleet, 'shop', [], false, 'firewall = true');
  await raven.place('shop', (text) =>
    text
      .replace('[route.tls]\nacme = true', '')
      .replace('listen = { host = "127.0.0.1"', 'listen = { host = "0.0.0.0"'),
  );
  await raven.add();
  await raven.grant(['shop'], ['route']);
  nft(documented?.[1] ?? '');
  await raven.start();
  assert.match(await fails('up', 'shop'), /powers = \["route", "firewall"\]/);
  await raven.grant(['shop'], ['route', 'firewall']);
  await succeeds('up', 'shop');
  assert.equal((await ask(`http://${address}:${port}`, '/')).body, 'shop');

  await raven.stop('SIGKILL');
  nft(`flush ruleset\n${documented?.[1]}`);
  await raven.start();
  assert.equal((await ask(`http://${address}:${port}`, '/')).body, 'shop');
  await succeeds('down', 'shop');
  assert.equal(nft('list tables'), 'table inet filter\n');
});
