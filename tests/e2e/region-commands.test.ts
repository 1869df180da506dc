import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { type TestContext, test } from 'node:test';
import { backup, status } from '@idunn/schemas';
import { axe, launchBrowser, NO_CHROMIUM, openTab } from '../../proofs/lib/page/browser.ts';
import { openShell } from '../../proofs/lib/page/shell.ts';
import { ALMANAC, declareEnded, isSafe, serviceIn, stageRegion } from '../../proofs/lib/region/stage.ts';
import { type Host, NO_REGION } from './lib/region.ts';
import { lacksRelease } from './lib/released.ts';
import { until } from './lib/until.ts';

const BINDING = '/etc/idunn/bindings/almanac.toml';
const COMMIT = 'git add . && git -c user.name=a -c user.email=a@b commit -qm Change';
const CLONE = { directory: '/opt/src/almanac' };

const socketOf = (tenant: string): string =>
  `\n[[socket]]\npath = "/run/${tenant}/api.sock"\ngroup = "root"\nactor = "ci"\ntenant = "${tenant}"\n`;

/** Binds a repository as if every machine could reach its origin. The test pushes each commit, so none does. */
async function bind(host: Host, name: string, port: number): Promise<string> {
  await host.sh(`idunn init --port ${port}; ${COMMIT}`, { directory: `/opt/src/${name}` });
  const file = host.path(`/etc/idunn/bindings/${name}.toml`);
  const text = (await readFile(file, 'utf8'))
    .replace(/^target = .*/m, '$&\ntenant = "acme"')
    .replace(/^origin = .*/m, `origin = "https://127.0.0.1/${name}.git"\npush = true`);
  await writeFile(file, `${text}\n[region]\n`);
  return /^root = "(.*)"/m.exec(text)?.[1] ?? assert.fail('the binding has no data directory');
}

async function refusalOf(host: Host, line: string): Promise<string> {
  const { code, out, err } = await host.run(['sh', '-c', line]);
  assert.equal(code, 3, out + err);
  return (out + err).replaceAll(/\s+/g, ' ');
}

/** A link to the host's page, through a relay in this process. */
async function linkTo(t: TestContext, host: Host, role: 'view' | 'operate' | `steward:${string}`): Promise<URL> {
  const relay = createServer().listen(0, '127.0.0.1');
  t.after(() => relay.close().closeAllConnections());
  await once(relay, 'listening');
  const { port } = relay.address() as AddressInfo;
  const link = await host.client().pageLink({ roles: [role], port });
  assert.ok(link.ok);
  relay.on('request', (asked, answer) => {
    const head = {
      method: asked.method as 'GET' | 'POST',
      url: asked.url ?? '',
      headers: asked.headers as Record<string, string>,
    };
    buffer(asked)
      .then(async (body) => {
        const opened = await host.client().relayPage({ ...head, body, port, session: link.value.id, signal: t.signal });
        assert.ok(opened.ok);
        return pipeline(opened.value, answer.writeHead(opened.value.statusCode ?? 500, opened.value.headers));
      })
      .catch(() => answer.destroy());
  });
  return new URL(link.value.url);
}

async function logIn({ origin, hash }: URL): Promise<(path: string) => Promise<string>> {
  const body = JSON.stringify({ secret: hash.slice(1) });
  const login = await fetch(`${origin}/v1/session`, {
    method: 'POST',
    headers: { origin, 'content-type': 'application/json' },
    body,
  });
  const { key } = (await login.json()) as { key: string };
  const headers = { cookie: login.headers.get('set-cookie') ?? '', 'idunn-session-key': key };
  return async (path) => (await fetch(origin + path, { headers })).text();
}

test('any member takes any command', { skip: NO_REGION }, async (t) => {
  const site = await stageRegion(t, { hosts: 2 });
  const [web1, web2] = [site.host('web1'), site.host('web2')];
  const version = (): Promise<string> => web1.sh('curl -fsS http://127.0.0.1:8080/version');
  const servesOn = (home: string, name = 'almanac'): Promise<unknown> =>
    site.until(
      `${name} serves on ${home}`,
      (view) => view.machine === 'web1' && serviceIn(view, name)?.home === home && isSafe(serviceIn(view, name)),
    );
  const awaitText = (file: string, pattern: RegExp): Promise<unknown> =>
    until(
      () => readFile(web1.path(file), 'utf8').catch(() => ''),
      (text) => pattern.test(text),
    );

  await t.test('a new service leaves a machine whose disk is full, and one with data stays', async () => {
    await web1.sh(`mount -t tmpfs -o size=200m,mode=700 small ${await bind(web1, 'almanac', 8_080)}`);
    await web1.sh(`echo kept > ${await bind(web1, 'shop', 8_081)}/notes`);
    await site.until(
      'web1 has measured its disk',
      ({ machine, machines }) =>
        machine === 'web1' &&
        (machines[0]?.measured?.freeDiskBytes ?? Infinity) < 3e8 &&
        machines[1]?.measured !== undefined,
    );
    assert.doesNotMatch(await web1.sh('idunn up shop --from /opt/src/shop'), /moves to/);
    assert.match(await web1.sh('idunn up almanac --from .', CLONE), /almanac now moves to web2/);
    await servesOn('web2');
    await servesOn('web1', 'shop');
  });

  await t.test('I12: a command that is repeated after a move does not run again, on either machine', async () => {
    const restart = async (host: Host) =>
      /tx-\w{32}/.exec(await host.sh('idunn restart shop --operation-id once --json'))?.[0] ?? assert.fail();
    const first = await restart(web1);
    await web1.sh('idunn move shop web2');
    assert.deepEqual([await restart(web1), await restart(web2)], [first, first]);
    await web1.sh('idunn move shop web1');
    await servesOn('web1', 'shop');
  });

  await t.test('up shows its progress, a followed log shows the new build, and rollback goes back', async () => {
    await web1.sh('systemd-run -q sh -c "idunn logs almanac -f > /run/followed 2>&1"');
    await awaitText('/run/followed', /On web2:[^]*almanac 1\.0\.0 listens/);
    const deployed = await web1.sh(
      `sed -i /^VERSION/s/1/2/ almanac.py; ${COMMIT}; idunn up almanac --from . 2>&1`,
      CLONE,
    );
    assert.match(deployed, /On web2:[^]*✔ start[^]*almanac is live at/);
    assert.match(await version(), /2\.0\.0/);
    await awaitText('/run/followed', /almanac 2\.0\.0 listens/);
    assert.doesNotMatch(await web1.sh('idunn logs almanac --machine web1'), /2\.0\.0/);
    const upload = 'head -c 20M /dev/zero > /run/big; idunn up almanac --artifact app=/run/big';
    assert.match(await refusalOf(web1, upload), /On web2:.*prebuilt-not-admitted/);
    await web1.sh('idunn rollback almanac');
    assert.match(await version(), /1\.0\.0/);
    assert.match(await web2.sh('idunn history almanac'), /root@web1/);
  });

  await t.test('secrets, exec, backups, holds and status are the home’s', async () => {
    await web1.sh('echo hush-hush-hush | idunn secret set almanac token');
    assert.match(await web2.sh('idunn secret list almanac'), /token/);
    assert.equal(await web1.sh('echo typed | idunn exec almanac -- sh -c "cat; uname -n"'), 'typed\nweb2\n');
    const { file } = backup.parse(JSON.parse(await web1.sh('idunn backup almanac --json')));
    assert.deepEqual([existsSync(web1.path(file)), existsSync(web2.path(file))], [false, true]);
    assert.match(await web1.sh(`idunn restore almanac --from ${file}`), /serves again/);
    assert.match(await refusalOf(web1, 'idunn restore almanac --from /etc/hostname'), /service-elsewhere/);
    await web1.sh('idunn hold engage almanac --reason disk');
    assert.match(await web2.sh('idunn hold status almanac'), /engaged.*root@web1.*disk/);
    assert.match(await web1.sh('idunn hold clear almanac'), /clear/);
    const { targets, region } = status.parse(JSON.parse(await web1.sh('idunn status almanac --json')));
    assert.deepEqual([targets[0]?.admitted === null, targets[0]?.hold, region?.machine], [false, null, 'web1']);
  });

  await t.test('one command restarts services of two machines, and a binding edited elsewhere is refused', async () => {
    const before = await version();
    await web1.sh('idunn restart almanac shop');
    assert.notEqual(await version(), before);
    const text = await readFile(web1.path(BINDING), 'utf8');
    await appendFile(web1.path(BINDING), 'warm_copies = 2\n');
    assert.match(await refusalOf(web1, 'idunn up almanac'), /binding-differs.*Make the edit on web2/);
    await writeFile(web1.path(BINDING), text);
  });

  await t.test('a tenant and a session keep their rights, and gain none', async (t) => {
    await appendFile(web1.path('/etc/idunn/fleet.toml'), socketOf('acme') + socketOf('other'));
    await web1.sh('systemctl restart idunn-main');
    await servesOn('web2');
    const as = (tenant: string): string => `idunn --socket /run/${tenant}/api.sock`;
    await web1.sh(`${as('acme')} backup almanac`);
    assert.match(await web2.sh('idunn backup almanac --list'), /socket:ci\/\w+:root@web1/);
    const seen = status.parse(JSON.parse(await web1.sh(`${as('acme')} status almanac --json`)));
    assert.deepEqual([seen.targets[0]?.admitted === null, seen.region], [false, undefined]);
    assert.match(await refusalOf(web1, `${as('other')} restart almanac`), /tenant-differs/);
    assert.match(await refusalOf(web1, `${as('other')} history almanac`), /tenant-differs/);

    const viewer = await logIn(await linkTo(t, web1, 'view'));
    const steward = await logIn(await linkTo(t, web1, 'steward:almanac'));
    assert.match(await viewer('/v1/targets/almanac/logs'), /role-insufficient/);
    assert.match(await steward('/v1/targets/almanac/logs'), /almanac 1\.0\.0 listens/);
    assert.match(await web1.sh('idunn history almanac --json -n 1000'), /"subject": ?"_fleet"/);
    assert.doesNotMatch(await viewer('/v1/history?subject=almanac&limit=1000'), /"subject":"_fleet"|idunn\.refusal/);
    const transactionOf = async (target: string) =>
      /tx-\w{32}/.exec(await web2.sh(`idunn history ${target} --json`))?.[0];
    assert.match(await viewer(`/v1/transactions/${await transactionOf('almanac')}`), /"target":"almanac"/);
    assert.match(await viewer(`/v1/transactions/${await transactionOf('observer')}`), /no transaction tx-/);
  });

  await t.test('the page opens a terminal on another member', { skip: NO_CHROMIUM }, async (t) => {
    const link = await linkTo(t, web1, 'operate');
    await using browser = await launchBrowser();
    const { page } = await openTab(browser, link.origin);
    await page.goto(`/services/almanac${link.hash}`);
    await page.getByRole('link', { name: 'Terminal', exact: true }).click();
    const whenGone = await (await openShell(page)).startJobs();
    await page.close();
    await whenGone();
    assert.match(await web2.sh('idunn history almanac'), /terminal/);
  });

  await t.test('the page moves and drains', { skip: NO_CHROMIUM }, async (t) => {
    const link = await linkTo(t, web1, 'operate');
    const browser = await launchBrowser();
    t.after(() => browser.close());
    const { page } = await openTab(browser, link.origin);
    await page.goto(`/machines${link.hash}`);
    const confirm = (name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
    await page.getByRole('row', { name: 'almanac' }).getByRole('button', { name: 'Move' }).click();
    await page.getByRole('dialog').getByRole('combobox').selectOption('web1');
    assert.deepEqual((await axe(page)).violations, []);
    await web1.sh('systemd-run -q sh -c "idunn logs almanac -f > /run/moved 2>&1"');
    await awaitText('/run/moved', /listens/);
    let hasMoved = false;
    const moved = confirm('Move')
      .then(() => servesOn('web1'))
      .finally(() => (hasMoved = true));
    const secrets = [{ name: 'other', value: btoa('during the move') }];
    await until(
      () => web1.client().setSecrets('almanac', { secrets, existing: false }),
      (set) => (set.ok ? hasMoved : assert.fail(set.refusal.reason)),
      { againMs: 200 },
    );
    await moved;
    await awaitText('/run/moved', /almanac is moving/);
    await page.getByRole('article').filter({ hasText: 'this machine' }).getByRole('button', { name: 'Drain' }).click();
    await confirm('Drain');
    await servesOn('web2');
    await page.getByRole('button', { name: 'End drain' }).click();
    await confirm('End drain');
    await site.until('the drain has ended', ({ machines }) => machines.every(({ wanted }) => wanted === 'active'));
  });

  await t.test('a home without daemon or power gives a refusal, and status still answers', async () => {
    await web1.sh('idunn restart almanac --operation-id single; idunn restart almanac shop --operation-id several');
    await web2.sh('systemctl stop idunn-main');
    assert.match(await refusalOf(web1, 'idunn restart almanac'), /member-unreachable.*its daemon does not run/);
    await web2.sh('systemctl start idunn-main');
    await web1.sh('systemd-run -q sh -c "idunn logs almanac -f > /run/cut 2>&1"');
    await awaitText('/run/cut', /listens/);
    await web2.powerOff();
    assert.match(await refusalOf(web1, 'idunn backup almanac'), /member-unreachable.*idunn region ended web2/);
    assert.match(await web1.sh('idunn status almanac'), /almanac +web2/);
    await awaitText('/run/cut', /the log broke off/);
  });

  await t.test('I12: a command does not run again while its first machine is off', async () => {
    await declareEnded(site, web2);
    await servesOn('web1');
    const given = /operation-unknown.*was given to web2/;
    assert.match(await refusalOf(web1, 'idunn restart almanac --operation-id single'), given);
    assert.match(await refusalOf(web1, 'idunn restart almanac shop --operation-id several'), given);
    await web1.sh('idunn restart almanac');
  });
});

test('a home of the last release gives a refusal', { skip: NO_REGION || lacksRelease('56900372') }, async (t) => {
  const site = await stageRegion(t, { hosts: 2, released: 1 });
  await site.deploy(ALMANAC, 0);
  await site.until('web2 knows almanac', (view) => view.machine === 'web2' && isSafe(serviceIn(view, 'almanac')));
  await site.until(
    'web1 reads the beats of web2',
    ({ machine, machines }) => machine === 'web1' && machines[1]?.state === 'alive',
  );
  assert.match(await refusalOf(site.host('web2'), 'idunn up almanac'), /member-too-old.*Run the command on web1/);
});
