import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import type { Releases } from '@idunn/client';
import { makeFleet } from './lib/fleet.ts';
import { addSite, sitePorts, visit } from './lib/named-sites.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';
import { makeFleetWithAgent } from './lib/routed-agent.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';
import { addSite as addStaticSite } from './lib/static-site.ts';
import { until } from './lib/until.ts';

// Idunn asks no DNS server for these names.
const [SHOP, GHOST, DOCS] = ['shop.localhost', 'ghost.localhost', 'docs.localhost'];

/** A call of the API only begins a deployment, and the next change is refused until that has ended. */
const settled = ({ client }: Awaited<ReturnType<typeof makeFleet>>): Promise<unknown> =>
  until(
    () => client.status(),
    (status) => status.ok && status.value.targets.every((one) => one.transaction === null && one.queued.length === 0),
  );

test('domains and a password for live services', { skip: NO_PEBBLE || NO_SSHD }, async (t) => {
  const fleet = await makeFleet(t);
  const ports = sitePorts(fleet);
  const pebble = await startPebble(t, ports);
  const root = await pebble.root();
  // The others join the addresses of this one.
  await addSite(fleet, 'shop', [SHOP], true);
  await addStaticSite(fleet, 'docs', `listen = { port = ${ports.tlsPort - 1} }`);
  await addStaticSite(fleet, 'wiki', `listen = { port = ${ports.tlsPort - 2} }`);
  await fleet.daemon();
  const idunn = async (expected: number, ...words: readonly string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, expected, out + err);
    return out + err;
  };
  const binding = (): Promise<string> => readFile(join(fleet.directory, 'bindings/ghostlight.toml'), 'utf8');
  const statusOf = async (name: string, login?: string) => (await visit(fleet, name, root, undefined, login)).status;
  const first = (await fleet.up('ghostlight')).outcome.revision;
  await fleet.commit({ 'second.txt': '' });
  const { revision } = (await fleet.up('ghostlight')).outcome;

  await t.test('a refusal leaves the binding as it was', async () => {
    const before = await binding();
    assert.match(await idunn(3, 'domain', 'add', 'ghostlight', GHOST), /--agree-to-terms/);
    await appendFile(join(fleet.directory, 'fleet.toml'), pebble.fleetTable);
    assert.match(await idunn(3, 'domain', 'add', 'ghostlight', SHOP), /belongs to shop/);
    await using proxy = createServer().listen(ports.tlsPort, '127.0.0.1');
    await once(proxy, 'listening');
    assert.match(await idunn(3, 'domain', 'add', 'ghostlight', GHOST), /port-taken/);
    assert.equal(await binding(), before);
  });

  await t.test('a service on a local port gets HTTPS, and keeps its commit', async () => {
    await fleet.commit({ 'newer.txt': '' });
    const output = await idunn(0, 'domain', 'add', 'ghostlight', 'HTTPS://Ghost.localhost./a', '--redirect', '--json');
    assert.match(output, new RegExp(`"outcome":"admitted".*"revision":"${revision}"`));
    assert.equal(await statusOf(`www.${GHOST}`), 308);
    assert.match(output, /reused the build/);
    assert.match(
      await idunn(0, 'domain', 'list', 'ghostlight'),
      /live; redirects to ghost\S+\n.*\n.*has a certificate/,
    );
  });

  await t.test('five more changes push out no earlier code', async () => {
    for (const target of ['ghostlight', 'wiki']) {
      const retained = async (): Promise<string[]> => {
        const { releases } = JSON.parse(await idunn(0, 'release', 'list', target, '--json')) as Releases;
        return releases.map(({ transaction }) => transaction);
      };
      if (target === 'wiki') await fleet.up(target);
      const oldest = (await retained()).at(-1);
      for (const user of 'abcde') {
        await fleet.client.setPassword(target, { login: { user, password: 'quince jam' } });
        await settled(fleet);
      }
      const kept = await retained();
      assert.deepEqual([kept.length, kept.at(-1)], [target === 'wiki' ? 2 : 3, oldest]);
      await idunn(0, 'password', 'remove', target);
    }
  });

  await t.test('a rollback goes to the code before, and keeps the domains', async () => {
    const output = await idunn(0, 'rollback', 'ghostlight', '--json');
    assert.match(output, new RegExp(`"outcome":"admitted".*"revision":"${first}"`));
    assert.match(output, /reused the build: this is a rollback/);
    assert.equal(await statusOf(`www.${GHOST}`), 308);
  });

  await t.test('a further name fails no request', async () => {
    await idunn(0, 'up', 'shop');
    const done = new AbortController();
    const adding = idunn(0, 'domain', 'add', 'shop', 'bücher.localhost').finally(() => done.abort());
    while (!done.signal.aborted) assert.equal(await statusOf(SHOP), 200);
    await adding;
    assert.equal(await statusOf('xn--bcher-kva.localhost'), 200);
  });

  await t.test('a laptop gives a static site a password and a domain, and no rollback opens it', async () => {
    const open = (await fleet.up('docs')).outcome.transaction;
    const sshd = await startSshd(t);
    const laptop = { ...sshd.identity('key'), IDUNN_FLEET: fleet.directory };
    await writeFile(sshd.authorizedKeys, await readFile(join(sshd.laptop, 'key.pub')));
    const remotely = async (...words: readonly string[]): Promise<void> => {
      const { code, out, err } = await sshd.start(laptop, ['idunn', ...words], 'quince jam\r\n').ended;
      assert.equal(code, 0, out + err);
    };
    await remotely('password', 'set', 'docs');
    assert.match(await idunn(3, 'rollback', 'docs'), /no earlier release/);
    await remotely('domain', 'add', 'docs', DOCS);
    await idunn(0, 'rollback', 'docs', '--to', String(open).replace('tx-', ''));
    assert.deepEqual([await statusOf(DOCS), await statusOf(DOCS, 'guest:quince jam')], [401, 200]);
    assert.doesNotMatch(await idunn(2, 'password', 'set', 'docs', 'quince'), /quince/);
    await idunn(0, 'password', 'remove', 'docs');
    assert.equal(await statusOf(DOCS), 200);
    assert.doesNotMatch(await idunn(0, 'history', 'docs', '--full'), /quince/);
  });
});

test('on an agent’s machine, a rollback keeps a domain and a password', { skip: NO_PEBBLE }, async (t) => {
  const raven = await makeFleetWithAgent(t);
  const { fleet, succeeds } = raven;
  const pebble = await startPebble(t, sitePorts(fleet));
  await appendFile(join(fleet.directory, 'fleet.toml'), pebble.fleetTable);
  await addSite(fleet, 'shop', [SHOP], true);
  await raven.place('shop');
  const state = join(raven.home, 'data/world');
  await raven.place('ghostlight', (text) => text.replace(/^root = .*/m, `root = "${state}"`));
  await raven.add();
  await mkdir(state, { recursive: true, mode: 0o700 });
  await raven.grant(['ghostlight', 'shop'], ['route', 'acme'], [dirname(pebble.caFile)]);
  await raven.start();
  const { revision } = (await fleet.up('ghostlight')).outcome;
  await fleet.commit({ 'second.txt': '' });
  await succeeds('up', 'ghostlight');
  await succeeds('domain', 'add', 'ghostlight', GHOST);
  await fleet.client.setPassword('ghostlight', { login: { user: 'guest', password: 'quince jam' } });
  await settled(fleet);
  const output = await succeeds('rollback', 'ghostlight', '--json');
  assert.match(output, new RegExp(`"outcome":"admitted".*"revision":"${revision}"`));
  assert.equal((await visit(fleet, GHOST, await pebble.root())).status, 401);
});
