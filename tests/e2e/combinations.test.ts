// The cells of the table that only a command can try. The test beside the table plans all the others.
// lib/managed-tasks.ts tries the commands under systemd, containers and Nomad.
import assert from 'node:assert/strict';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { placesOfAgent } from '@idunn/config';
import { addAttended } from './lib/attended.ts';
import { tryCommandCells, tryCommandCellsOn } from './lib/command-cells.ts';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { NO_HAPROXY, startHaproxy } from './lib/haproxy.ts';
import { NO_MINIO, startMinio } from './lib/minio.ts';
import { NO_NGINX, startNginx } from './lib/nginx.ts';
import { CREDENTIALS, makeRegionFixture, NO_REGION } from './lib/region.ts';
import { makeFleetWithAgent, NODE } from './lib/routed-agent.ts';
import { ghostlightBinding, makeRepositories } from './lib/set-up.ts';

async function succeeds(fleet: Fleet, ...words: readonly string[]): Promise<void> {
  const { code, out, err } = await fleet.idunn(...words);
  assert.equal(code, 0, out + err);
}

async function deployWithBucket(t: TestContext, fleet: Fleet): Promise<void> {
  const [{ url, credentialsFile }] = await Promise.all([startMinio(t), succeeds(fleet, 'up', 'ghostlight')]);
  await succeeds(
    fleet,
    'offsite',
    'init',
    url,
    '--credentials-file',
    credentialsFile,
    '--key',
    join(fleet.work, 'key'),
  );
}

test('commands on an agent’s machine', { skip: NO_MINIO }, async (t) => {
  const raven = await makeFleetWithAgent(t);
  const { fleet, home, folder } = raven;
  const root = join(home, 'data/world');
  await raven.place('ghostlight', (text) =>
    text.replace(/^root = .*/m, `root = "${root}"\nbackup_schedule = "0 0 1 1 *"`),
  );
  await raven.add();
  await raven.grant(['ghostlight'], ['route', 'backups', 'offsite', 'exec', 'export', 'keys']);
  await raven.start();
  await mkdir(root, { recursive: true, mode: 0o700 });
  await deployWithBucket(t, fleet);
  await t.test('Linux', () => tryCommandCells(fleet, 'ghostlight', placesOfAgent('linux')));

  // The daemon knows the platform only from the greeting. This agent could do everything, so only the table refuses.
  await t.test('an agent that says Windows', async () => {
    const build = (await readFile(join(folder, 'builds/current'), 'utf8')).trim();
    const main = join(folder, 'builds', build, 'node_modules/@idunn/agent/dist/main.js');
    await writeFile(main, (await readFile(main, 'utf8')).replace('platform: system.platform', 'platform: "windows"'));
    await raven.start();
    await tryCommandCells(fleet, 'ghostlight', placesOfAgent('windows'));
  });
});

for (const [driver, start, skip] of [
  ['haproxy', startHaproxy, NO_HAPROXY],
  ['nginx', startNginx, NO_NGINX],
] as const) {
  test(`commands behind ${driver}`, { skip: skip || NO_MINIO }, async (t) => {
    const fleet = await makeFleet(t);
    await appendFile(join(fleet.directory, 'fleet.toml'), `\n${(await start(t)).toml}`);
    await fleet.bind((text) => text.replace('[route]\n', `[route]\ndriver = "${driver}"\n`));
    await fleet.daemon();
    await deployWithBucket(t, fleet);
    await tryCommandCells(fleet, 'ghostlight', [driver]);
  });
}

test('commands on several replicas', async (t) => {
  const fleet = await makeFleet(t);
  const server = `require('http').createServer((_, answer) => answer.end()).listen(+process.argv[2], '127.0.0.1');`;
  await addAttended(fleet, {
    target: 'web',
    files: { 'main.cjs': server },
    interpreter: { name: 'node', path: NODE },
    service: `path = "main.cjs"\ninterpreter = "node"\nprotocol = "http"\nrouted = true
      args = [{ slot = "endpoint-port" }]`,
    health: 'kind = "http"\npath = "/"',
    port: Number(new URL(fleet.url).port) + 17,
  });
  await fleet.daemon();
  await succeeds(fleet, 'up', 'web');
  await succeeds(fleet, 'scale', 'web', '2');
  await tryCommandCells(fleet, 'web', ['replicas']);
});

test('commands in a region', { skip: NO_REGION }, async (t) => {
  const site = await makeRegionFixture(t, ['web1']);
  const web1 = site.host('web1');
  await Promise.all([web1.sh('idunn setup --yes'), makeRepositories(web1.path('/srv/src'))]);
  await web1.sh(`idunn region init ${site.minio.url}/region --name fra --address ${web1.address} < ${CREDENTIALS}`);
  const commit = (await web1.sh('git -C /srv/src/ghostlight rev-parse HEAD')).trim();
  const binding = `${ghostlightBinding('/srv/src/ghostlight', commit)}hold_ms = 20000\n[region]\n`;
  await writeFile(web1.path('/etc/idunn/bindings/ghostlight.toml'), binding);
  await web1.sh('mkdir /srv/ghostlight; idunn setup --yes; idunn up ghostlight');
  await tryCommandCellsOn(web1, site.minio, 'ghostlight', ['region']);
});
