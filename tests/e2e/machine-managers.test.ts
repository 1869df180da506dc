import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import type { Status } from '@idunn/client';
import { api, asOperator, NO_NOMAD, NOMAD_TABLE } from './lib/nomad.ts';
import { reusedServer } from './lib/reused-server.ts';
import { NO_SERVER } from './lib/server.ts';
import { makeRepositories } from './lib/set-up.ts';
import { until } from './lib/until.ts';

const BINDING = '/etc/idunn/bindings/almanac.toml';
const NODE = `/usr/local/lib/node_modules/idunn/dist/node_modules/node-linux-${process.arch}/bin/node`;
/** Each start takes one of two ports. */
const entries = (words = ''): string =>
  [7001, 7002].map((port) => `curl -sf http://127.0.0.1:${port}/entries ${words}`).join(' || ');

test('an agent runs a program under systemd and under Nomad', { skip: NO_SERVER }, async (t) => {
  const server = await reusedServer({ nomad: !NO_NOMAD });
  const sh = (lines: string) => server.sh(lines, { directory: '/opt/src/almanac' });
  const admitted = async (former?: string): Promise<string> => {
    const status = async () => (JSON.parse(await sh('idunn status almanac --json || true')) as Status).targets[0];
    const now = await until(status, (one) => one?.health === 'healthy' && one.admitted?.activation !== former);
    return now?.admitted?.activation ?? '';
  };
  await makeRepositories(server.path('/opt/src'));
  await sh('idunn setup --yes; idunn init --port 8080');
  await sh(`sed -i '/^.service.$/a protocol = "http"\\nrouted = false' deployment/idunn/recipe.toml
    git add -A; git -c user.name=a -c user.email=a@b commit -qm recipe
    printf '[machines]\\nlisten = "127.0.0.1:7443"\\n' >> /etc/idunn/fleet.toml; idunn machine agent /opt/agent`);
  const written = await readFile(server.path(BINDING), 'utf8');
  const program = /^\[interpreter\..*\n(?:#.*\n)*path = (".*?")/m.exec(written)?.[1];
  const bind = (driver: string) =>
    writeFile(
      server.path(BINDING),
      `node = "raven"\n${written}`
        .replace(/^\[workload\]/m, `$&\ndriver = "${driver}"`)
        // The agent has no power to back up.
        .replace(/^root = .*/m, 'root = "/srv/raven/data"\nbackup_schedule = false')
        .replace(/^\[(?:route|endpoint)\].*\n(?:.+\n)*/gm, '')
        .concat('\n[endpoint]\nfrom_port = 7001\nto_port = 7002\n'),
    );
  const grant = (power: string) =>
    writeFile(
      server.path('/opt/agent/agent.toml'),
      `schema = "idunn.agent/v1"\ntargets = ["almanac"]\npowers = ["${power}"]\ndirectory = "/srv/raven"
[programs]\ninterpreter = ${program}\n${NOMAD_TABLE}\n`,
    );
  await sh('mkdir -p /srv/raven/data');
  await grant('exec');
  const { url, code } = JSON.parse(await sh('idunn machine add raven --json'));
  await sh(`${NODE} /opt/agent join ${url} --code ${code}; systemd-run -u agent ${NODE} /opt/agent run`);
  await until(
    () => sh('journalctl -u agent'),
    (log) => log.includes('Attached'),
  );

  await t.test('a unit is started once agent.toml grants it, outlives the agent, and is restarted', async () => {
    await bind('systemd');
    await assert.rejects(sh('idunn up almanac'), /powers = \["exec", "systemd"\]/);
    await grant('systemd');
    await sh(`idunn up almanac; ${entries(`--data '{"id":"kept","text":""}'`)}`);
    const first = await admitted();
    const unit = `idunn-main.raven-${first}.service`;
    await sh(`systemctl restart agent; systemctl is-active ${unit}; systemctl kill -s KILL ${unit}`);
    await admitted(first);
    assert.match(await sh(`idunn verify almanac; ${entries()}`), /kept/);
  });

  await t.test('Nomad takes the program over, with its state', { skip: NO_NOMAD }, async () => {
    await bind('nomad');
    await assert.rejects(sh('idunn up almanac'), /powers = \["systemd", "nomad"\]/);
    await grant('nomad');
    await sh('idunn up almanac');
    assert.ok((await asOperator(server, api('jobs'))).includes(await admitted()));
    assert.match(await sh(`idunn verify almanac; ${entries()}`), /kept/);
    await sh('idunn down almanac');
  });
});
