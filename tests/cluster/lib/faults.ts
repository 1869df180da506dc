import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import type { Scope } from '../../e2e/lib/fleet.ts';
import { admin, answers, eventually } from './admin.ts';
import { clusterFile, LOSABLE_NODE, type PLACEMENTS } from './layout.ts';
import { placePods, type TestNamespace } from './namespace.ts';

/** The node that one test at a time may use and cut off. */
export interface LosableNode {
  readonly name: string;
  /** Says where the namespace's next pods go. Those that exist stay. */
  place(namespace: TestNamespace, where: keyof typeof PLACEMENTS): Promise<void>;
  /** Drops all packets from and to the node and its pods, except those of connections to these TCP ports. */
  cut(...openPorts: readonly number[]): Promise<void>;
  /** Resolves when the node takes pods again. */
  mend(): Promise<void>;
  /** Runs a program in the node's network, which reaches its pods even during a cut. */
  run(...argv: readonly string[]): Promise<string>;
}

const read = (name: string): string => readFileSync(clusterFile(name), 'utf8').trim();
const nsenter = async (...words: readonly string[]): Promise<string> =>
  (await promisify(execFile)('nsenter', words)).stdout;

/** Waits for the lock, and returns what releases it. The end of this process releases it too. */
async function lock(name: string): Promise<() => void> {
  const holder = spawn('flock', [clusterFile(name), 'sh', '-c', 'echo; exec cat'], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  await once(holder.stdout, 'data');
  return () => void holder.stdin.end();
}

/** Waits until no other test has the node. It is mended and given back with the scope. */
export async function takeLosableNode(scope: Pick<Scope, 'after'>): Promise<LosableNode> {
  const release = await lock('node.lock');
  const run: LosableNode['run'] = (...argv) =>
    nsenter(`--net=/proc/${read('pid')}/root/run/netns/${LOSABLE_NODE}`, ...argv);
  const reconnect = (): Promise<string> => run('nft', 'add table inet cut; delete table inet cut');
  scope.after(async () => void (await reconnect().finally(release)));
  const node: LosableNode = {
    name: LOSABLE_NODE,
    run,
    place: placePods,
    async cut(...openPorts) {
      const chain = (hook: string, end: string, device: string): string => `chain ${hook} {
        type filter hook ${hook} priority 0
        ${openPorts.map((port) => `tcp ${end} ${port} accept`).join('\n')}
        ${device} eth0 drop
      }\n`;
      await run(
        'nft',
        `table inet cut {\n${chain('prerouting', 'sport', 'iifname')}${chain('postrouting', 'dport', 'oifname')}}`,
      );
    },
    async mend() {
      await reconnect();
      await eventually(
        () => admin<{ spec: { taints?: unknown } }>('GET', `/api/v1/nodes/${LOSABLE_NODE}`),
        ({ spec }) => spec.taints === undefined,
      );
    },
  };
  // The test before may have left it cut off.
  await node.mend();
  return node;
}

/** Kills the API server, runs `meanwhile`, and waits for a new one. Every test that shares the cluster notices. */
export async function restartApiServer(meanwhile?: () => Promise<unknown>): Promise<void> {
  const release = await lock('api.lock');
  try {
    await nsenter(`--pid=/proc/${read('pid')}/ns/pid_for_children`, 'sh', '-c', 'kill -KILL $0', read('api.pid'));
    await meanwhile?.();
  } finally {
    release();
    await eventually(() => answers('/readyz'), Boolean);
  }
}
