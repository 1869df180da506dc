import { execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import type { Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { admin, answers, eventually, type Listed } from '../admin.ts';
import { pushImage } from '../images.ts';
import { CLUSTER_VARIABLE, clusterFile, HOST, NETWORKS, REGISTRY } from '../layout.ts';
import { PAUSE_IMAGE, settingsOf } from './settings.ts';

export const SYSTEM_PATH: readonly string[] = ['/usr/sbin', '/usr/bin', '/sbin', '/bin'];
/** The first process of each pod. As Kubernetes' own does, it reaps orphans and ends at SIGTERM. */
const PAUSE = ['perl', '-e', '$SIG{CHLD} = "IGNORE"; $SIG{TERM} = sub { exit }; sleep while 1'];
const REMOVAL_MS = 30_000;
const LOG_TAIL = 1_000;

/** Starts a cluster in this process's network namespace. It is removed when this process ends, even by SIGKILL. */
export async function bootCluster(programs: string, nodes: readonly string[]): Promise<void> {
  execFileSync('ip', ['link', 'set', 'lo', 'up']);
  process.env[CLUSTER_VARIABLE] = mkdtempSync('/tmp/idunn-cluster-');
  writeSettings(programs);
  startKeeper(nodes);
  await whenUp(() =>
    fetch(`http://${REGISTRY}/v2/`).then(
      ({ ok }) => ok,
      () => false,
    ),
  );
  await pushImage(PAUSE_IMAGE, { programs: ['/usr/bin/perl'], config: { Entrypoint: PAUSE } });
  await whenUp(() => answers('/readyz'));
  writeFileSync(clusterFile('api.ready'), '');
  await whenUp(() => answers('/api/v1/namespaces/default/serviceaccounts/default'));
  await whenUp(async () => {
    const { items } = await admin<Listed<{ spec: { taints?: unknown } }>>('GET', '/api/v1/nodes');
    return items.filter(({ spec }) => spec.taints === undefined).length === nodes.length;
  });
}

function writeSettings(programs: string): void {
  symlinkSync(programs, clusterFile('bin'));
  for (const name of globSync('*.sh', { cwd: import.meta.dirname })) {
    cpSync(join(import.meta.dirname, name), clusterFile(name));
  }
  const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=cluster -keyout api.key -out api.crt'.split(' ');
  execFileSync('openssl', [...request, '-addext', `subjectAltName=IP:${HOST}`], {
    cwd: clusterFile('.'),
    stdio: 'pipe',
  });
  for (const [name, text] of Object.entries(settingsOf(readFileSync(clusterFile('api.crt')), randomUUID()))) {
    mkdirSync(dirname(clusterFile(name)), { recursive: true });
    writeFileSync(clusterFile(name), text);
  }
}

function startKeeper(nodes: readonly string[]): void {
  const directory = clusterFile('.');
  const log = openSync(clusterFile('boot.log'), 'a');
  const env = {
    ...NETWORKS,
    NODES: nodes.map((node) => node.slice(1)).join(' '),
    // The stand-in for a kubelet sends no heartbeat.
    CONTROLLERS: nodes.length === 0 ? '*,-node-lifecycle-controller' : '*',
    PATH: [clusterFile('bin'), ...SYSTEM_PATH].join(':'),
    HOME: directory,
    // Saves CPU time at the cost of memory.
    GOGC: '400',
  };
  const keeper = spawn('bash', ['--norc', 'keep.sh'], {
    cwd: directory,
    env,
    detached: true,
    stdio: ['pipe', log, log],
  });
  keeper.unref();
  (keeper.stdin as Socket).unref();
  process.once('exit', () => {
    keeper.kill('SIGTERM');
    const [deadline, never] = [performance.now() + REMOVAL_MS, new Int32Array(new SharedArrayBuffer(4))];
    while (existsSync(directory) && performance.now() < deadline) Atomics.wait(never, 0, 0, 50);
  });
}

/** Fails as soon as a part of the cluster has ended, with the end of each log. */
async function whenUp(isUp: () => Promise<boolean>): Promise<void> {
  const hasEnded = (): boolean => existsSync(clusterFile('ended'));
  const isSettled = await eventually(async () => hasEnded() || isUp(), Boolean).catch(() => false);
  if (isSettled && !hasEnded()) return;
  const logs = globSync(clusterFile('*.log')).map((file) => `${file}:\n${readFileSync(file, 'utf8').slice(-LOG_TAIL)}`);
  throw new Error(`The cluster did not come up.\n${logs.join('\n')}`);
}
