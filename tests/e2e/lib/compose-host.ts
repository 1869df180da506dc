// The tests' own Docker host: an engine with BuildKit, Compose and real bridges, in namespaces that have no way out.
import { execFileSync, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { DOCKER_TOOLS } from '../../../scripts/lib/docker-tools.mjs';
import {
  configureEngine,
  DOCKERS,
  HOME_VARIABLE,
  hostFile,
  SYSTEM_PATH,
  startEngine,
  stopEngine,
  TESTED_DOCKER,
} from './compose-host/engine.ts';
import { serveMirror } from './compose-host/mirror.ts';
import { until } from './until.ts';

export { docker, hostFile, startEngine, stopEngine } from './compose-host/engine.ts';
export { noImages } from './compose-host/images.ts';

const SCRIPT = join(import.meta.dirname, 'compose-host/host.sh');
const NEEDED = ['runc', 'ip', 'iptables', 'bwrap', 'setpriv'];
const BOOT_ID = '/proc/sys/kernel/random/boot_id';

/** Why this machine cannot run the host; `false` if it can. */
export const NO_COMPOSE_HOST: string | false = whyNot();

function whyNot(): string | false {
  if (process.geteuid?.() !== 0) return 'Docker needs root';
  if (!existsSync(DOCKER_TOOLS.engine) || !existsSync(DOCKER_TOOLS.client)) {
    return 'the tests’ Docker is not installed; npm run verify installs it';
  }
  const missing = NEEDED.filter((name) => !SYSTEM_PATH.some((place) => existsSync(join(place, name))));
  if (missing.length > 0) return `the tests’ Docker needs ${missing.join(', ')}`;
  const tried = spawnSync('unshare', ['--net', '--mount', '--pid', '--fork', 'test', '-w', '/sys/fs/cgroup']);
  return tried.status !== 0 && 'no namespace or control group can be made here';
}

/**
 * Moves this process onto a new Docker host, and starts its engine at `/run/docker.sock`. The host, and every process
 * on it, ends with this process, even after SIGKILL. The engine pulls the images of `compose-host/images.ts` from this
 * process, so never wait for a pull or a build synchronously.
 *
 * Node cannot change its namespaces, so the program starts again from its beginning: call this once, before anything
 * else. Returns why there is no host, or `false`.
 */
export async function enterComposeHost(name: string = TESTED_DOCKER): Promise<string | false> {
  if (NO_COMPOSE_HOST) return NO_COMPOSE_HOST;
  const chosen = DOCKERS[name];
  if (chosen === undefined) throw new Error(`There is no Docker ${name}: use ${Object.keys(DOCKERS).join(' or ')}.`);
  if (!existsSync(chosen.plugins) || spawnSync(join(chosen.files, 'usr/sbin/dockerd'), ['--version']).status !== 0) {
    return `the ${name} Docker is not installed, or does not run on this machine`;
  }
  if (!isOnHost()) {
    const again = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
    const PATH = [dirname(DOCKER_TOOLS.client), process.env['PATH'] ?? [], SYSTEM_PATH].flat().join(delimiter);
    process.execve?.('/bin/bash', ['bash', '--norc', SCRIPT, 'run', ...again], { ...process.env, PATH });
    throw new Error('This Node has no process.execve.');
  }
  // Whatever the test starts must find this engine, and not the user's own.
  for (const name of ['DOCKER_HOST', 'DOCKER_CONTEXT', 'XDG_RUNTIME_DIR']) Reflect.deleteProperty(process.env, name);
  process.env['DOCKER_CONFIG'] = hostFile('client');
  configureEngine(await serveMirror(), chosen);
  await startEngine();
  return false;
}

const isOnHost = (): boolean =>
  process.env[HOME_VARIABLE] !== undefined && readFileSync('/proc/1/cmdline', 'utf8').includes(`${SCRIPT}\0init\0`);

export async function restartEngine(): Promise<void> {
  await stopEngine();
  await startEngine();
}

/**
 * Cuts the host's power, and boots it up to the engine. Every process but this one is killed, and the mounts, the
 * bridges, `/run` and the directories `inMemory` are lost. The boot id changes. Unlike in a real power cut, writes that
 * were not synced survive.
 */
export async function rebootHost(inMemory: readonly string[] = []): Promise<void> {
  if (!isOnHost()) throw new Error('Only the tests’ own Docker host can be rebooted.');
  await until(killOthers, (killed) => killed === 0);
  const mounts = readFileSync('/proc/self/mounts', 'utf8').split('\n');
  for (const point of mounts.map((line) => line.split(' ')[1] ?? '').toReversed()) {
    if (point.startsWith(`${hostFile('.')}/`) || point.startsWith('/run/')) spawnSync('umount', ['--lazy', point]);
  }
  const links = JSON.parse(execFileSync('ip', ['-json', 'link'], { encoding: 'utf8' })) as { ifname: string }[];
  for (const { ifname } of links) if (ifname !== 'lo') spawnSync('ip', ['link', 'delete', ifname]);
  for (const directory of ['/run', ...inMemory]) {
    for (const name of readdirSync(directory)) rmSync(join(directory, name), { recursive: true, force: true });
  }
  changeBootId();
  await startEngine();
}

/** The host has a pid namespace of its own, so `/proc` lists only what this process has started. */
function killOthers(): number {
  const pids = readdirSync('/proc').map(Number);
  const others = pids.filter((pid) => pid > 1 && pid !== process.pid);
  for (const pid of others) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // It has ended meanwhile.
    }
  }
  execFileSync('bash', ['--norc', SCRIPT, 'thaw']);
  return others.length;
}

function changeBootId(): void {
  // A sandbox may mount a `/proc` only while one is mounted that has nothing mounted over its files.
  mkdirSync('/run/proc');
  execFileSync('mount', ['-t', 'proc', 'proc', '/run/proc']);
  const id = randomUUID();
  writeFileSync(hostFile(`boot-${id}`), `${id}\n`);
  execFileSync('mount', ['--bind', hostFile(`boot-${id}`), BOOT_ID]);
}
