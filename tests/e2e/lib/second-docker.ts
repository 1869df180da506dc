// A second machine on the tests' Docker host: the agent `raven`, with a network, an engine and a data disk of its own.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { DOCKER_TOOLS } from '../../../scripts/lib/docker-tools.mjs';
import { addAgent, type ProjectAgent } from './compose-agent.ts';
import { hostFile, SYSTEM_PATH } from './compose-host/engine.ts';
import { serveMirror } from './compose-host/mirror.ts';
import type { Fleet, Scope } from './fleet.ts';
import { until } from './until.ts';

const run = promisify(execFile);

/** The two ends of the cable between the machines. This process is on `local`. */
export const ADDRESSES = { local: '10.199.0.1', raven: '10.199.0.2' } as const;

export interface SecondMachine extends ProjectAgent {
  /** Where this process sees what raven has in `data`. */
  readonly disk: string;
  /** Runs a program on raven, and returns its output. */
  run(...argv: readonly string[]): Promise<string>;
}

/**
 * Call it once for each process, after `enterComposeHost` and before the daemon's start. Raven has its own files in the
 * directory `data`. The machine ends with the host.
 */
export async function addSecondMachine(scope: Scope, fleet: Fleet, data: string): Promise<SecondMachine> {
  const disk = hostFile('raven-disk');
  for (const directory of [disk, data]) await mkdir(directory, { recursive: true });
  const boot = 'mount -t tmpfs -o mode=755 none /run && mount --bind "$0" "$1" && echo && exec sleep 1d';
  const holder = spawn('unshare', ['--net', '--mount', 'sh', '-c', boot, disk, data], { stdio: ['ignore', 'pipe', 2] });
  await once(holder.stdout ?? holder, 'data');
  holder.stdout?.destroy();
  holder.unref();
  const within = ['--target', `${holder.pid}`, '--net', '--mount'];
  const there = async (...argv: readonly string[]): Promise<string> =>
    (await run('nsenter', [...within, ...argv])).stdout;

  const cable = `ip link add raven type veth peer name eth0 netns ${holder.pid}`;
  await run('sh', ['-c', `${cable} && ip addr add ${ADDRESSES.local}/24 dev raven && ip link set raven up`]);
  await there('sh', '-c', `ip link set lo up && ip addr add ${ADDRESSES.raven}/24 dev eth0 && ip link set eth0 up`);

  const mirror = await serveMirror(ADDRESSES.local);
  const settings = {
    ...JSON.parse(await readFile(hostFile('daemon.json'), 'utf8')),
    'data-root': hostFile('raven-docker'),
    'registry-mirrors': [mirror],
    'insecure-registries': [new URL(mirror).host],
  };
  await writeFile(hostFile('raven-daemon.json'), JSON.stringify(settings));
  const log = openSync(hostFile('raven-dockerd.log'), 'a');
  const PATH = [...['usr/sbin', 'usr/bin'].map((one) => join(hostFile('engine'), one)), ...SYSTEM_PATH].join(':');
  const dockerd = [...within, 'dockerd', '--config-file', hostFile('raven-daemon.json')];
  spawn('nsenter', dockerd, { env: { PATH }, stdio: ['ignore', log, log] }).unref();
  await until(() => there(DOCKER_TOOLS.client, 'version').catch(() => ''), Boolean, { againMs: 250, limitMs: 90_000 });

  const agent = await addAgent(scope, fleet, {
    keepsEngine: true,
    within: ['nsenter', ...within],
    hub: ADDRESSES.local,
  });
  return { ...agent, disk, run: there };
}
