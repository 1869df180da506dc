import assert from 'node:assert/strict';
import { cpSync, readdirSync, renameSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Upgrade, Version } from '@idunn/client';
import { type Fleet, makeFleet, type Ran } from './lib/fleet.ts';
import { dying, formatTwo, makePackage, packed } from './lib/packages.ts';
import { bootServer, NO_SERVER } from './lib/server.ts';
import { until } from './lib/until.ts';
import { ask, journal, json, type VersionAnswer } from './lib/world.ts';

async function ends(code: number, running: Promise<Ran>): Promise<string> {
  const ran = await running;
  assert.equal(ran.code, code, ran.out + ran.err);
  return ran.out + ran.err;
}

async function daemonOf({ client }: Fleet): Promise<Version> {
  const version = await client.version();
  return version.ok ? version.value : assert.fail(version.refusal.reason);
}

const keyIds = async (running: Promise<Ran>) => (await ends(0, running)).match(/"keyId":"[^"]+"/g) ?? assert.fail();

test('a fleet is backed up, restored, upgraded and taken back', { concurrency: true }, async (t) => {
  const fleet = await makeFleet(t);
  const [own, world] = [join(fleet.work, 'fleet.tar.gz'), join(fleet.work, 'world.tar.gz')];
  const binding = join(fleet.directory, 'bindings/ghostlight.toml');
  renameSync(binding, join(fleet.work, 'linked.toml'));
  symlinkSync(join(fleet.work, 'linked.toml'), binding);
  fleet.command = makePackage(join(fleet.work, 'one'));
  await fleet.daemon();
  await ends(0, fleet.idunn('up', 'ghostlight'));
  await ask(fleet.url, '/events', { id: 'e-1', text: 'under the first version' });
  const keys = await keyIds(fleet.idunn('key', 'list', '--json'));

  await t.test('the backup of a running fleet is private, and is restored over no fleet unasked', async () => {
    await ends(0, fleet.idunn('secret', 'set', 'ghostlight', 'token', '--generate'));
    writeFileSync(join(fleet.work, 'state/of-a-later-version'), 'kept');
    assert.match(await ends(0, fleet.idunn('backup', '--fleet', '--to', own)), /keys and secrets.*0600/);
    assert.equal(statSync(own).mode & 0o777, 0o600);
    const [, refused] = await Promise.all([
      ends(0, fleet.idunn('backup', 'ghostlight', '--to', world)),
      ends(3, fleet.idunn('restore', '--fleet', '--from', own, '--confirm', fleet.id)),
    ]);
    assert.match(refused, /store-locked/);
  });
  // The two machines share nothing from here on.
  await Promise.all([
    t.test('on its own machine', { concurrency: false }, (t) => upgradeAndGoBack(t, fleet)),
    t.test('on another machine it has its keys and history, and systemd runs its upgrade', { skip: NO_SERVER }, (t) =>
      restoreElsewhere(t, fleet, { own, world, keys }),
    ),
  ]);
});

async function upgradeAndGoBack(t: TestContext, fleet: Fleet): Promise<void> {
  const [one, two] = [join(fleet.work, 'one'), join(fleet.work, 'two')];
  const served = () => json<VersionAnswer>(fleet.url, '/version');
  const [first, workload] = [await daemonOf(fleet), (await served()).pid];

  await t.test(
    'a version that migrates and then dies is given up, and the old one comes back on its records',
    async () => {
      rmSync(one, { recursive: true });
      fleet.command = makePackage(join(fleet.work, 'dying'), formatTwo, dying);
      assert.match(await ends(6, fleet.idunn('upgrade')), /did not come up/);
      const { build, storeFormat } = await daemonOf(fleet);
      assert.deepEqual([build, storeFormat, (await served()).pid], [first.build, 1, workload]);
      for (const told of await Promise.all([fleet.idunn('status'), fleet.idunn('daemon', '--detach')])) {
        assert.match(told.out + told.err, new RegExp(`the daemon is .*${first.build}.*this command is`));
      }
    },
  );

  await t.test('a package file is unpacked, and replaces daemon and helpers but no service', async () => {
    const command = makePackage(two, formatTwo);
    const { code, out, err } = await fleet.idunn('upgrade', packed(two), '--json', '--reason', 'newer');
    assert.equal(code, 0, out + err);
    const answer = JSON.parse(out) as Upgrade;
    fleet.command = command;
    const now = await daemonOf(fleet);
    assert.deepEqual([answer.from?.build, answer.to.build, now.storeFormat], [first.build, now.build, 2]);
    assert.notEqual(now.helpers.routerPid, first.helpers.routerPid);
    assert.notEqual(now.helpers.observerPid, first.helpers.observerPid);
    assert.equal((await served()).pid, workload);
    assert.deepEqual(JSON.parse(await ends(0, fleet.idunn('incidents', '--all', '--json'))).incidents, []);
    assert.match(
      await ends(0, fleet.idunn('history')),
      /upgrade to .* failed: daemon-start-failed[^]*upgrade to .* done.*newer/,
    );
    const kept = readdirSync(join(fleet.work, 'releases/.idunn', fleet.id)).filter((name) =>
      /^[0-9a-f]{12}$/.test(name),
    );
    assert.deepEqual(new Set(kept), new Set([first.build, now.build]));
  });

  await t.test('I1: going back across the migration names what is forgotten, and starts no second writer', async () => {
    await ends(0, fleet.idunn('restart', 'ghostlight'));
    await ask(fleet.url, '/events', { id: 'e-2', text: 'under the second version' });
    const writer = (await served()).pid;
    assert.match(await ends(2, fleet.idunn('upgrade', '--back')), /forgets[^]*ghostlight command.accepted/);
    assert.equal((await daemonOf(fleet)).storeFormat, 2);
    await ends(0, fleet.idunn('upgrade', '--back', '--confirm', fleet.id));
    assert.equal((await daemonOf(fleet)).build, first.build);
    const told = await until(
      () => fleet.idunn('incidents', 'ghostlight'),
      ({ out }) => out.includes('idunn takeover'),
    );
    assert.equal((await served()).pid, writer);
    await ends(
      0,
      fleet.idunn('takeover', 'ghostlight', '--confirm', told.out.match(/act-[0-9a-f]{32}/g)?.at(-1) ?? ''),
    );
    await until(
      () => served().catch(() => null),
      (answer) => answer !== null && answer.pid !== writer,
    );
    assert.deepEqual(
      (await journal(fleet.url)).map(({ id }) => id),
      ['e-1', 'e-2'],
    );
    assert.match(await ends(3, fleet.idunn('upgrade', '--back')), /no-way-back/);
  });
}

async function restoreElsewhere(
  t: TestContext,
  fleet: Fleet,
  { own, world, keys }: { readonly own: string; readonly world: string; readonly keys: readonly string[] },
): Promise<void> {
  const server = await bootServer(t, { network: 'own' });
  const idunn = (...words: string[]) => server.run(['idunn', ...words]);
  for (const [from, to] of [
    [own, 'fleet.tar.gz'],
    [world, 'world.tar.gz'],
    [fleet.repository, 'repo'],
  ] as const) {
    cpSync(from, server.path(`/srv/${to}`), { recursive: true });
  }
  await ends(0, idunn('backup', '--fleet', '--verify', '/srv/fleet.tar.gz'));
  await server.sh(
    `mkdir /etc/idunn; printf 'schema = "idunn.fleet/v1"\\nid = "${fleet.id}"\\n' > /etc/idunn/fleet.toml`,
  );
  const told = await ends(0, idunn('restore', '--fleet', '--from', '/srv/fleet.tar.gz'));
  assert.match(
    told,
    /old machine first[^]*source.origin[^]*state.root[^]*idunn restore ghostlight[^]*idunn up ghostlight/,
  );
  assert.match(await ends(3, idunn('restore', '--fleet', '--from', '/srv/fleet.tar.gz')), /fleet-exists[^]*--confirm/);
  assert.equal(await server.sh(`cat /var/lib/idunn/${fleet.id}/state/of-a-later-version`), 'kept');
  // A service with a user of its own passes through these.
  assert.equal(await server.sh('stat -c %a /var/lib/idunn /run/idunn /var/cache/idunn'), '755\n'.repeat(3));
  await server.sh(`mkdir /srv/world; sed -i 's,${fleet.work},/srv,' /etc/idunn/bindings/ghostlight.toml`);
  await ends(0, idunn('setup', '--yes'));
  await ends(0, idunn('restore', 'ghostlight', '--from', '/srv/world.tar.gz'));
  await ends(0, idunn('up', 'ghostlight'));
  assert.match(await server.sh(`curl -fsS ${fleet.url}/events`), /e-1/);
  assert.deepEqual(await keyIds(idunn('key', 'list', '--json')), keys);
  // A rotation decrypts every stored secret.
  assert.match(await ends(0, idunn('secret', 'rotate', '--key')), /\b1 (?:stored )?secret/);
  assert.match(await ends(0, idunn('history')), /token[^]*fleet +.*restored/);

  const pids = () => server.sh(`curl -fsS ${fleet.url}/version | grep -o '"pid":[0-9]*'`);
  const before = await pids();
  await server.sh(
    `sed -i 's/"build":"[0-9a-f]*"/"build":"0123456789ab"/' /usr/local/lib/node_modules/idunn/dist/version.json`,
  );
  // The reader goes away in the middle, as a broken ssh connection does.
  assert.match(await server.sh("idunn upgrade | sed '/starting idunn-/q'"), /starting idunn-.*service/);
  await server.sh(`test ! -e /var/lib/idunn/${fleet.id}/releases/.idunn/${fleet.id}/upgrade.json`);
  const running = `readlink /proc/$(systemctl show --value -p MainPID idunn-${fleet.id})/exe`;
  assert.match(await server.sh(running), /0123456789ab/);
  assert.equal(await pids(), before);
}
