import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { hostPidOf } from '../../proofs/lib/host-pid.ts';
import { send } from '../../proofs/lib/load.ts';
import type { Scope } from '../../tests/e2e/lib/fleet.ts';
import { NO_NOMAD, NOMAD_SERVER } from '../../tests/e2e/lib/nomad.ts';
import { bootServer, NO_SERVER, type Server } from '../../tests/e2e/lib/server.ts';
import { until } from '../../tests/e2e/lib/until.ts';
import { type Contestant, type Entry, IDLE_GRACE_MS, install, whenServing } from './contestant.ts';

const NOMAD_VOLUMES = NO_NOMAD ? {} : (NOMAD_SERVER.volumes ?? {});
const NOMAD_API = 4646;
const UPDATE = 'update {\n health_check = "task_states"\n min_healthy_time = "0s"\n }';
const RESTART = 'restart {\n delay = "0s"\n attempts = 1000\n mode = "delay"\n }';
/** Without the denylist a client asks the metadata addresses of the clouds. */
const AGENT = `bind_addr = "127.0.0.1"
disable_update_check = true
advertise { http = "127.0.0.1" rpc = "127.0.0.1" serf = "127.0.0.1" }
consul { auto_advertise = false server_auto_join = false client_auto_join = false }
server { enabled = true bootstrap_expect = 1 }
client {
  enabled = true
  network_interface = "lo"
  cpu_total_compute = 2000
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault,cni"
    "driver.allowlist" = "raw_exec"
  }
}
plugin "raw_exec" { config { enabled = true } }
`;

/** A booted systemd with a shell that stays open, so that entering the container is part of no time. */
interface Machine {
  readonly server: Server;
  command(line: string): Promise<void>;
}

async function boot(scope: Scope, work: string): Promise<Machine> {
  const server = await bootServer(scope, { idunn: false, shared: [work, process.execPath], volumes: NOMAD_VOLUMES });
  const [program, ...words] = server.words(['sh'], { environment: { NOMAD_CLI_SHOW_HINTS: 'false' } });
  const shell = spawn(program, words, { stdio: ['pipe', 'pipe', 'inherit'] });
  const codes = createInterface(shell.stdout)[Symbol.asyncIterator]();
  shell.stdin.on('error', () => undefined);
  return {
    server,
    async command(line) {
      shell.stdin.write(`${line} </dev/null >/dev/null; echo $?\n`);
      const code = String((await codes.next()).value);
      if (code !== '0') throw new Error(`${line} ended with ${code}`);
    },
  };
}

const writeUnit = ({ server }: Machine, name: string, text: string): void =>
  writeFileSync(server.path(`/etc/systemd/system/${name}`), text);

async function enterSystemd(machine: Machine, work: string, unit: 'plain' | 'activated'): Promise<Contestant> {
  const [home, port] = [join(work, unit), unit === 'plain' ? 8040 : 8050];
  const database = join(home, 'events.db');
  if (unit === 'activated') writeUnit(machine, `${unit}.socket`, `[Socket]\nListenStream=127.0.0.1:${port}\n`);
  writeUnit(
    machine,
    `${unit}.service`,
    `[Unit]
StartLimitIntervalSec=0
${unit === 'activated' ? `Requires=${unit}.socket` : ''}
[Service]
ExecStart=${process.execPath} ${home}/current/plain.js
Environment=PORT=${port} DATABASE_PATH=${database} IDLE_GRACE_MS=${IDLE_GRACE_MS}
Restart=always
RestartSec=0
`,
  );
  const prepare: Contestant['prepare'] = (version) => {
    symlinkSync(install(home, version), join(home, 'next'));
    renameSync(join(home, 'next'), join(home, 'current'));
    return Promise.resolve(() => machine.command(`systemctl restart ${unit}.service`));
  };
  await machine.command('systemctl daemon-reload');
  await (await prepare(0))();
  await whenServing(port, 0);
  return { port, database, prepare, pid: () => hostPidOf(`DATABASE_PATH=${database}`) };
}

const nomadSays = (path: string, text: string): Promise<unknown> =>
  until(
    () => send({ port: NOMAD_API, method: 'GET', path }).catch(() => null),
    (answer) => answer?.body.includes(text) === true,
  );

async function enterNomad(machine: Machine, work: string): Promise<Contestant> {
  const [home, port] = [join(work, 'nomad'), 8060];
  const database = join(home, 'events.db');
  mkdirSync(home);
  writeFileSync(join(home, 'agent.hcl'), AGENT);
  const agent = `/usr/local/bin/nomad agent -config ${home}/agent.hcl -data-dir ${home}/data`;
  writeUnit(machine, 'nomad.service', `[Service]\nExecStart=${agent}\nKillMode=process\n`);
  await machine.command('systemctl daemon-reload && systemctl start nomad');
  await nomadSays('/v1/nodes', '"Status":"ready"');
  const prepare: Contestant['prepare'] = (version) => {
    const job = `job "web" {
  group "web" {
    ${UPDATE}
    ${RESTART}
    network {\n port "http" { static = ${port} }\n }
    task "web" {
      driver = "raw_exec"
      kill_signal = "SIGTERM"
      config {\n command = "${process.execPath}"\n args = ["${install(home, version)}/plain.js"]\n }
      env {\n PORT = "${port}"\n DATABASE_PATH = "${database}"\n IDLE_GRACE_MS = "${IDLE_GRACE_MS}"\n }
    }
  }
}`;
    writeFileSync(join(home, 'web.hcl'), job);
    return Promise.resolve(() => machine.command(`nomad job run -detach ${home}/web.hcl`));
  };
  await (await prepare(0))();
  await whenServing(port, 0);
  const settled = () => nomadSays('/v1/job/web/deployment', '"Status":"successful"');
  return { port, database, prepare, settled, pid: () => hostPidOf(`DATABASE_PATH=${database}`) };
}

export function managerVersions(): Record<string, string> {
  const programs = { systemd: 'systemctl', nomad: Object.values(NOMAD_VOLUMES)[0] ?? 'nomad' };
  const told = (program: string) => /\d[\d.]*/.exec(spawnSync(program, ['--version'], { encoding: 'utf8' }).stdout);
  return Object.fromEntries(
    Object.entries(programs).flatMap(([name, program]) => told(program)?.map((version) => [name, version]) ?? []),
  );
}

export function managerEntries(scope: Scope, work: string): readonly Entry[] {
  let booted: Promise<Machine> | undefined;
  const machine = (): Promise<Machine> => {
    booted ??= boot(scope, work);
    return booted;
  };
  return [
    {
      name: 'systemctl restart',
      configuration: '`Restart=always`, `RestartSec=0` (default: 100 ms), no start limit, no proxy.',
      missing: NO_SERVER,
      enter: async () => enterSystemd(await machine(), work, 'plain'),
    },
    {
      name: 'systemctl restart, socket',
      configuration: 'The same with socket activation: systemd keeps the listener, and connections wait in its queue.',
      missing: NO_SERVER,
      enter: async () => enterSystemd(await machine(), work, 'activated'),
    },
    {
      name: 'Nomad',
      configuration:
        '`nomad job run -detach` on one agent without TLS or ACLs: `raw_exec`, one allocation on a static port, ' +
        '`health_check = "task_states"`, `min_healthy_time = "0s"` (default: 10 s), restart `delay = "0s"` ' +
        '(default: 15 s). No canary, because Nomad has no proxy of its own.',
      missing: NO_SERVER || NO_NOMAD,
      enter: async () => enterNomad(await machine(), work),
    },
  ];
}
