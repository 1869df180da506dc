import { type ChildProcess, spawn } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as after } from 'node:timers/promises';
import { systemTimers } from '@idunn/kernel';
import { connectCluster, type KubeApi } from '@idunn/ladder/kubernetes';
import { kubeconfigOf } from './kubeconfig.ts';
import { runKubelet } from './kubelet.ts';

export interface ControlPlane {
  /** The path of an administrator's kubeconfig. */
  readonly kubeconfig: string;
  close(): Promise<void>;
}

const START_MS = 90_000;
const LOOK_AGAIN_MS = 200;
const LOOPBACK = '127.0.0.1';

/** A real Kubernetes control plane on loopback, with a stand-in for the kubelet of its one node. */
export async function startControlPlane(programs: string): Promise<ControlPlane> {
  const root = mkdtempSync(join(tmpdir(), 'idunn-cluster-'));
  const at = (name: string): string => join(root, name);
  const running = new Map<string, ChildProcess>();
  const run = (program: string, ...argv: readonly string[]): void => {
    const log = openSync(at(`${program}.log`), 'a');
    running.set(program, spawn(join(programs, program), argv, { cwd: root, stdio: ['ignore', log, log] }));
  };
  const end = (): void => running.forEach((child) => child.kill('SIGKILL'));
  process.once('exit', end);
  /** Asks again until there is an answer; a program that ended, or the time that passed, is told with its log. */
  const until = async <T>(program: string, look: () => Promise<T | null>): Promise<T> => {
    for (const began = performance.now(); ; await after(LOOK_AGAIN_MS)) {
      const found = await look();
      if (found !== null) return found;
      const child = running.get(program);
      const ended = child?.exitCode !== null || child.signalCode !== null;
      if (!ended && performance.now() - began < START_MS) continue;
      throw new Error(`${program} did not start: ${readFileSync(at(`${program}.log`), 'utf8').slice(-2_000)}`);
    }
  };

  const [etcd, peers, api, controllers, scheduler] = await freePorts(5);
  const url = (scheme: string, port: number | undefined): string => `${scheme}://${LOOPBACK}:${port}`;
  const token = randomUUID();
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  writeFileSync(at('accounts.key'), privateKey.export({ type: 'pkcs1', format: 'pem' }), { mode: 0o600 });
  writeFileSync(at('tokens.csv'), `${token},admin,admin,"system:masters"\n`, { mode: 0o600 });

  run(
    'etcd',
    '--data-dir=etcd',
    '--unsafe-no-fsync',
    `--initial-cluster=default=${url('http', peers)}`,
    `--listen-client-urls=${url('http', etcd)}`,
    `--advertise-client-urls=${url('http', etcd)}`,
    `--listen-peer-urls=${url('http', peers)}`,
    `--initial-advertise-peer-urls=${url('http', peers)}`,
  );
  run(
    'kube-apiserver',
    `--etcd-servers=${url('http', etcd)}`,
    '--cert-dir=certificates',
    `--secure-port=${api}`,
    `--bind-address=${LOOPBACK}`,
    `--advertise-address=${LOOPBACK}`,
    '--service-cluster-ip-range=10.96.0.0/16',
    '--service-account-key-file=accounts.key',
    '--service-account-signing-key-file=accounts.key',
    `--service-account-issuer=${url('https', api)}`,
    '--token-auth-file=tokens.csv',
    '--authorization-mode=RBAC',
    '--disable-admission-plugins=ServiceAccount',
  );
  try {
    const certificate = at('certificates/apiserver.crt');
    const authority = await until('kube-apiserver', async () =>
      existsSync(certificate) && existsSync(at('certificates/apiserver.key')) ? readFileSync(certificate) : null,
    );
    const kubeconfig = at('kubeconfig');
    writeFileSync(kubeconfig, kubeconfigOf(url('https', api), authority, token), { mode: 0o600 });
    const connected = await connectCluster({ kubeconfig: readFileSync(kubeconfig, 'utf8'), timers: systemTimers });
    if (!connected.ok) throw new Error(connected.refusal.reason);
    await until('kube-apiserver', () => isReady(connected.value));
    const common = ['--kubeconfig=kubeconfig', `--bind-address=${LOOPBACK}`, '--leader-elect=false'];
    run(
      'kube-controller-manager',
      ...common,
      `--secure-port=${controllers}`,
      '--controllers=*,-node-lifecycle-controller',
      '--service-account-private-key-file=accounts.key',
      `--root-ca-file=${certificate}`,
    );
    run('kube-scheduler', ...common, `--secure-port=${scheduler}`);
    const kubelet = await runKubelet(connected.value);
    return {
      kubeconfig,
      async close() {
        kubelet.stop();
        const ended = [...running.values()].map((child) => once(child, 'close'));
        end();
        await Promise.all(ended);
        process.off('exit', end);
        rmSync(root, { recursive: true });
      },
    };
  } catch (error) {
    end();
    throw error;
  }
}

/** Nothing listens yet while it starts; then some of its parts are not ready. */
const isReady = async (api: KubeApi): Promise<true | null> =>
  api.request({ method: 'GET', path: '/readyz' }).then(
    ({ status }) => (status === 200 ? true : null),
    () => null,
  );

/** Ports that were free together a moment ago. */
async function freePorts(count: number): Promise<readonly number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, LOOPBACK));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}
