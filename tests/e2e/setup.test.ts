import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { createClient } from '@idunn/client';
import { doctor } from '@idunn/schemas';
import { bootServer, NO_SERVER, type Session } from './lib/server.ts';
import { EVERY_SECOND, ghostlightBinding, makeRepositories } from './lib/set-up.ts';
import { until } from './lib/until.ts';

const missing = ['/usr/bin/sudo', '/usr/bin/curl', '/usr/bin/bwrap'].find((file) => !existsSync(file));
const skip = NO_SERVER || (missing !== undefined && `${missing} is not installed`);

const ROOT: Session = {};
/** Her fleet is older than its setup, and in a place that a unit has to quote. */
const FLEET = '/home/ada/my $fleet 100%';
const ADA: Session = { user: 'ada', environment: { IDUNN_FLEET: FLEET } };
const COMMIT = 'git add . && git -c user.name=Ada -c user.email=ada@example.org commit -qm Deploy';

test('a server is set up for root and for a user, and everything is back after a reboot', { skip }, async (t) => {
  const server = await bootServer(t, { network: 'own' });
  const sh = (lines: string, session?: Session) => server.sh(lines, session);
  const idunn = (session: Session, ...words: string[]) => server.run(['idunn', ...words], session);
  // Asked over the socket: a command started for each look would take the processor from the boot.
  const healths = async (runtime: string) => {
    const said = await createClient(server.path(`${runtime}/operator.sock`)).status();
    return said.ok ? said.value.targets.map(({ target, health }) => `${target} ${health}`).join() : said.refusal.reason;
  };
  const faults = async (session: Session) =>
    doctor
      .parse(JSON.parse((await idunn(session, 'doctor', '--json')).out))
      .checks.flatMap(({ check, verdict }) => (verdict === 'bad' ? [check] : []));
  const changes = async (session: Session, ...words: string[]) =>
    (JSON.parse((await idunn(session, 'setup', '--json', ...words)).out) as { changes: unknown[] }).changes;
  const services = () => sh(`pgrep --full 'almanac[.]py|worker[.]py|src/main[.]js|router/dist/main.* main '`);
  const get = (address: string) => sh(`curl --silent --fail --max-time 30 http://127.0.0.1:${address}`);
  await makeRepositories(server.path('/opt/src'));
  await sh('useradd --create-home ada; cp -r /opt/src/almanac /home/ada; chown -R ada: /home/ada');
  await sh('useradd bob; chown -R bob: /opt/src/almanac; echo "bob ALL=(ALL) NOPASSWD: ALL" > /etc/sudoers.d/bob');

  // Beside root's setup, whose waits leave time for it. With private ports of its own, so that no start loses a race.
  const adaDeployed = server.run(
    [
      'sh',
      '-ec',
      `idunn init --fleet "$IDUNN_FLEET" --port 8100; ${COMMIT}; sed -i 's/= 20_/= 30_/' "$IDUNN_FLEET/fleet.toml"
       idunn daemon --detach; idunn up almanac`,
    ],
    { ...ADA, directory: '/home/ada/almanac' },
  );

  await t.test('without a terminal or --yes nothing is made', async () => {
    const refused = await idunn(ROOT, 'setup');
    assert.equal(refused.code, 2);
    assert.match(refused.out, /create the user idunn-reader/);
    assert.match(refused.err, /add --yes/);
    assert.match(await sh('idunn setup --print'), /\| KillMode=process/);
    assert.equal(existsSync(server.path('/etc/idunn')), false);
  });

  await t.test('a bare machine gets a fleet, and init and up then work with a user for each target', async () => {
    await sh('umask 077; sudo idunn setup --yes', { user: 'bob' });
    assert.deepEqual(await Promise.all([faults(ROOT), changes(ROOT)]), [[], []]);
    await sh(`idunn init; cat >> deployment/idunn/recipe.toml; ${COMMIT}`, {
      directory: '/opt/src/shop',
      input: EVERY_SECOND,
    });
    const bob = { user: 'bob', directory: '/opt/src/almanac' };
    assert.match((await idunn(bob, 'init')).err, /nothing was written[^]*with sudo/);
    await sh(`sudo idunn init; ${COMMIT}; sudo mkdir /srv/ghostlight`, bob);
    assert.equal(await sh('find /opt/src/almanac ! -user bob'), '');
    const commit = (await sh('git -C /opt/src/ghostlight rev-parse HEAD')).trim();
    const binding = ghostlightBinding('/opt/src/ghostlight', commit);
    await writeFile(server.path('/etc/idunn/bindings/ghostlight.toml'), binding);
    assert.deepEqual(await faults(ROOT), ['users']);
    await sh('idunn setup --yes');
    // Git lets only bob read his clone, where the guesses of init are tried.
    const almanac = sh('sudo idunn up almanac; sudo idunn down almanac', bob);
    await Promise.all([almanac, sh('idunn up shop'), sh('idunn up ghostlight')]);
    // The server inherits this machine's users, and init avoids a name that is taken.
    const user = await sh(`grep -oP '^user = "\\Kidunn-shop[^"]*' /etc/idunn/bindings/shop.toml`);
    assert.match(await sh(`pgrep --list-full --uid ${user}`), /almanac\.py[^]*worker\.py/);
    assert.match(await sh('pgrep --list-full --uid ghost,ghost-2'), /src\/main\.js/);
    await sh(`curl --silent --fail --data '{"id":"kept","text":""}' http://127.0.0.1:8080/entries`);
  });

  await t.test('a user’s running daemon is taken over, and port 80 allowed', async () => {
    const deployed = await adaDeployed;
    assert.equal(deployed.code, 0, deployed.out + deployed.err);
    await sh('sed -i "s/port = 8100/port = 80/" "$IDUNN_FLEET/bindings/almanac.toml"', ADA);
    const forbidden = await idunn(ADA, 'plan', 'almanac');
    assert.match(forbidden.err, /port-forbidden[^]*Run idunn setup/);
    const alone = await idunn(ADA, 'setup', '--yes');
    assert.equal(alone.code, 1);
    assert.match(alone.err, /Have an administrator run: echo net\.ipv4\.ip_unprivileged_port_start=80 \| sudo tee/);
    await sh('echo "ada ALL=(ALL) NOPASSWD: ALL" > /etc/sudoers.d/ada');
    const before = await services();
    await sh('idunn setup --yes', ADA);
    assert.equal(await services(), before);
    assert.deepEqual(await changes(ADA), []);
    await sh('idunn up almanac', ADA);
    await get('80/version');
    assert.deepEqual(await faults(ADA), []);
  });

  await t.test('neither a restart of the unit nor SIGKILL touches a service', async () => {
    const before = await services();
    await sh('systemctl restart idunn-main; idunn status');
    const pid = await sh('systemctl show --property=MainPID --value idunn-main');
    await sh(`kill -KILL ${pid}`);
    await until(
      () => sh('systemctl show --property=MainPID,ActiveState idunn-main'),
      (said) => said.includes('=active') && !said.includes(`=${pid}`),
    );
    assert.equal(await services(), before);
  });

  for (const how of ['orderly', 'power-cut'] as const) {
    await t.test(`after a reboot (${how}) all that ran is back, and what was down stays down`, async () => {
      await server.reboot(how);
      await until(
        () => healths('/run/idunn/main'),
        (all) => all === 'almanac down,ghostlight healthy,observer healthy,shop healthy',
      );
      await until(
        () => healths(`${FLEET}/run`),
        (all) => all === 'almanac healthy,observer healthy',
      );
      assert.match(await get('8080/entries'), /kept/);
      await Promise.all([get('8090/healthz'), get('80/version')]);
      const boot = (await sh('cat /proc/sys/kernel/random/boot_id')).trim();
      await until(
        () => sh('idunn logs shop --process tick'),
        (log) => log.includes(boot),
      );
      const ends = (await sh('idunn logs shop --process worker --since 1h')).match(/finished after SIGTERM/g);
      assert.equal(ends?.length, 1, 'the orderly shutdown alone gave it SIGTERM and time');
    });
  }

  await t.test('no boot has paged anybody about the observer', async () => {
    assert.doesNotMatch(await sh('idunn incidents --all'), /observer-unreachable/);
  });

  await t.test('--remove leaves services and state, and undoes the rest once nothing needs it', async () => {
    const before = await services();
    await sh('idunn setup --remove --yes');
    assert.equal(await services(), before);
    assert.equal(await sh('find /etc/systemd/system /etc/idunn -name "idunn-main*" -o -name daemon.env'), '');
    assert.match(await get('8080/entries'), /kept/);

    await sh('idunn fleet down', ADA);
    const unit = 'XDG_RUNTIME_DIR=/run/user/$UID systemctl --user show --property=ActiveState --value';
    await until(
      () => sh(`${unit} idunn-my-fleet-100.service`, ADA),
      (said) => said === 'inactive\n',
    );
    await sh('idunn setup --remove --yes', ADA);
    const made = '/var/lib/systemd/linger /etc/sysctl.d /home/ada/.config /home/ada/.local';
    assert.equal(await sh(`find ${made} ! -type d '(' -name ada -o -path "*idunn*" ')'`), '');
    assert.equal(await sh('sysctl --values net.ipv4.ip_unprivileged_port_start'), '1024\n');
    assert.ok(existsSync(server.path(`${FLEET}/data/almanac/almanac.db`)));
    assert.deepEqual(await changes(ADA, '--remove'), []);
  });
});
