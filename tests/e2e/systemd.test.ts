import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { createClient } from '@idunn/client';
import { reusedServer } from './lib/reused-server.ts';
import { NO_SERVER } from './lib/server.ts';
import { makeRepositories } from './lib/set-up.ts';
import { until } from './lib/until.ts';

const skip = NO_SERVER || (!existsSync('/usr/bin/bwrap') && 'bwrap is not installed');
const COMMIT = 'git add . && git -c user.name=Ada -c user.email=ada@example.org commit -qm Deploy';
const BINDING = '/etc/idunn/bindings/shop.toml';
const SECRET = 'correct $horse "battery"';

/** Says what its confinement lets it do. */
const WORKER = `import os, signal, socket
def can(act):
    try:
        act()
        return "yes"
    except OSError:
        return "no"
print("token", os.environ["TOKEN"], "credential", os.listdir(os.environ.get("CREDENTIALS_DIRECTORY")))
print("netlink", can(lambda: socket.socket(socket.AF_NETLINK, socket.SOCK_RAW)),
      "open", can(lambda: open("/srv/open/a", "w")), "mounted", can(lambda: open("/media/b", "w")),
      "device", can(lambda: os.stat("/dev/lamp")), flush=True)
signal.signal(signal.SIGUSR1, lambda *_: print("still here", flush=True))
while True: signal.pause()
`;
const WORKLOAD = '[workload]\ndriver = "systemd"\n';

test('an unmodified program with state runs as units of systemd', { skip }, async (t) => {
  const server = await reusedServer();
  const sh = (lines: string, input = '') => server.sh(lines, { directory: '/opt/src/shop', input });
  const status = async () => {
    const said = await createClient(server.path('/run/idunn/main/operator.sock')).status();
    return said.ok ? said.value.targets.find(({ target }) => target === 'shop') : undefined;
  };
  const serving = async (former?: string): Promise<string> => {
    const at = await until(status, (one) => one?.health === 'healthy' && one.admitted?.activation !== former);
    return at?.admitted?.activation ?? '';
  };
  const logged = (pattern: RegExp) =>
    until(
      () => sh('idunn logs shop --process worker'),
      (text) => pattern.test(text),
    );
  await makeRepositories(server.path('/opt/src'));
  await writeFile(server.path('/opt/src/shop/worker.py'), WORKER);
  await sh('idunn setup --yes; idunn init; mkdir -m 777 /srv/open; mknod /dev/lamp c 1 3');
  await sh(`sed -i 's/^required_environment = \\[/&"TOKEN", /' deployment/idunn/recipe.toml; ${COMMIT}`);
  const written = await readFile(server.path(BINDING), 'utf8');
  const bind = (workload: string) =>
    writeFile(
      server.path(BINDING),
      written
        .replace(/^\[workload\]\n(?:.+\n)*/m, workload)
        .replace('[environment]\n', '[environment]\nTOKEN = { secret = "token" }\n'),
    );
  await bind(WORKLOAD);
  await sh('idunn secret set shop token; idunn up shop', SECRET);
  const first = await serving();
  const unit = `idunn-main-${first}.service`;
  const entries = 'curl --silent --fail http://127.0.0.1:8080/entries';
  await sh(`${entries} --data '{"id":"kept","text":""}'`);

  await t.test('a dynamic user owns the state, is confined, and shows no secret', async () => {
    const uid = (await status())?.runsAs?.uid ?? 0;
    assert.ok(uid >= 61_184 && uid <= 65_519);
    assert.equal(await sh(`stat -c %u "$(sed -n 's/^root = "\\(.*\\)".*/\\1/p' ${BINDING})"`), `${uid}\n`);
    const log = await logged(/netlink/);
    assert.match(log, /credential \['token'\]\nnetlink no open no mounted no device no/);
    assert.doesNotMatch(log + (await sh(`systemctl show ${unit}; systemctl cat ${unit}`)), /horse/);
    assert.ok((await sh('journalctl --identifier=shop')).includes(SECRET), 'the program got its value');
  });

  await t.test('a reload changes nothing, a property that was set by hand is a disagreement', async () => {
    await sh('systemctl daemon-reload');
    assert.equal(await serving(), first);
    await sh(`systemctl set-property --runtime ${unit} CPUWeight=5`);
    await until(status, (one) => JSON.stringify(one?.incarnations).includes('CPUWeight'));
  });

  await t.test('the next daemon goes on copying the output of a companion', async () => {
    await sh(`systemctl restart idunn-main; systemctl kill --signal=USR1 idunn-main-${first}.worker.service`);
    await logged(/still here/);
  });

  await t.test('a restart by hand starts nothing, and Idunn brings a new unit', async () => {
    assert.notEqual((await server.run(['systemctl', 'restart', unit])).code, 0);
    await serving(first);
    assert.match(await sh(entries), /kept/);
  });

  await t.test('a bound user takes the state over, with what the binding grants by name', async () => {
    const grants = 'unit_namespace = "web"\nrelax = ["address-families"]\ndevices = ["/dev/lamp"]\n';
    const mount = 'mount = [{ source = "/srv/open", destination = "/media", writable = true }]\n';
    await bind(`${WORKLOAD}user = "keeper"\n${grants}${mount}grants = ["cap:NET_RAW"]\n`);
    await sh('useradd --system keeper; idunn up shop --accept no-backup:/srv/open');
    await logged(/netlink yes open no mounted yes device yes/);
    assert.equal(await sh(`ps -o user= -p "$(systemctl show -P MainPID web-${await serving()})"`), 'keeper\n');
    const status = await sh(`cat "/proc/$(systemctl show -P MainPID web-${await serving()})/status"`);
    assert.match(status, /^CapEff:\s+0+2000\nCapBnd:\s+0+2000$/m);
    assert.match(await sh(entries), /kept/);
  });

  await t.test('a deployment changes the driver, and the units end before the new writer starts', async () => {
    await bind('[workload]\nuser = "keeper"\n');
    await sh('idunn up shop');
    assert.equal(await sh(`systemctl list-units --all --no-legend 'web-*'`), '');
    assert.match(await sh(entries), /kept/);
  });

  await t.test('removal leaves no unit and no reader of the journal', async () => {
    await sh('idunn remove shop --confirm shop --no-backup');
    assert.equal(await sh(`systemctl list-units --all --no-legend 'web-*' 'idunn-main-*.service'`), '');
    assert.equal((await server.run(['pgrep', 'journalctl'])).out, '');
  });
});
