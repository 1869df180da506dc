import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readlinkSync } from 'node:fs';
import { resolve } from 'node:path';
import { bootCluster, SYSTEM_PATH } from './boot/boot.ts';
import { CNI_PLUGINS } from './boot/settings.ts';
import { CLUSTER_VARIABLE, clusterFile, NODES } from './layout.ts';
import { noPrograms, programs } from './programs.ts';

const NEEDED = [
  'containerd',
  'runc',
  'docker-registry',
  'ip',
  'iptables',
  'nft',
  'openssl',
  'perl',
  `${CNI_PLUGINS}/ptp`,
];
/** Holds the id of the process that has moved into a new network namespace. */
const MOVED = 'IDUNN_TEST_CLUSTER_MOVED';

/** Why this machine cannot run the cluster; `false` if it can. */
export const NO_CLUSTER: string | false = whyNot();

function whyNot(): string | false {
  if (process.geteuid?.() !== 0) return 'only root can run a kubelet';
  if (process.env[CLUSTER_VARIABLE]) return false;
  if (!existsSync('/sys/fs/cgroup/memory/tasks')) return 'the test cluster needs control groups v1';
  const missing = NEEDED.filter((name) => !SYSTEM_PATH.some((place) => existsSync(resolve(place, name))));
  if (missing.length > 0) return `the test cluster needs ${missing.join(', ')}`;
  const tried = spawnSync('unshare', ['--net', '--mount', 'test', '-w', '/sys/fs/cgroup/memory']);
  return tried.status === 0 ? noPrograms() : 'no namespace or control group can be made here';
}

/**
 * Moves this process into the network of a cluster: the one that IDUNN_TEST_CLUSTER names, or else a new one that ends
 * with this process. That network has no way out, so nothing that a test starts can reach another machine.
 *
 * Node cannot change its namespace, so the program starts again from its beginning: call this before anything else.
 * Returns why there is no cluster, or `false`.
 */
export async function enterCluster(nodes: readonly string[] = NODES): Promise<string | false> {
  if (NO_CLUSTER) return NO_CLUSTER;
  if (process.env[CLUSTER_VARIABLE]) {
    if (!existsSync(clusterFile('pid')) || existsSync(clusterFile('ended'))) {
      throw new Error(`${CLUSTER_VARIABLE} names no running cluster. Unset it, or run: npm run cluster`);
    }
    const network = `/proc/${readFileSync(clusterFile('pid'), 'utf8').trim()}/ns/net`;
    if (readlinkSync(network) !== readlinkSync('/proc/self/ns/net')) startAgain('nsenter', `--net=${network}`);
    return false;
  }
  const found = await programs();
  if ('missing' in found) return found.missing;
  if (process.env[MOVED] !== `${process.pid}`) startAgain(`${MOVED}=${process.pid}`, 'unshare', '--net');
  await bootCluster(found.directory, nodes);
  return false;
}

function startAgain(...through: readonly string[]): never {
  const argv = ['env', ...through, process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  process.execve?.('/usr/bin/env', argv, process.env);
  throw new Error('This Node has no process.execve.');
}
