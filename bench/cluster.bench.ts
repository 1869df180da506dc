import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { systemTimers } from '@idunn/kernel';
import { connectCluster } from '@idunn/ladder/kubernetes';
import { deployGroups, PER_REPOSITORY } from '../proofs/lib/sleepers.ts';
import { withScope } from '../proofs/lib/stage.ts';
import { fleetProcesses } from '../scripts/lib/end-fleet.mjs';
import { commitAll, git } from '../scripts/lib/ghostlight-source.mjs';
import { admin } from '../tests/cluster/lib/admin.ts';
import { sampleImage } from '../tests/cluster/lib/deployment.ts';
import { enterCluster } from '../tests/cluster/lib/enter.ts';
import { type ClusterFleet, clusterFleet } from '../tests/cluster/lib/fleet.ts';
import { runKubelet } from '../tests/cluster/lib/kubelet.ts';
import { CLUSTER_VARIABLE, clusterFile, NETWORKS } from '../tests/cluster/lib/layout.ts';
import { placePods } from '../tests/cluster/lib/namespace.ts';
import { SAMPLE_PORT, sampleBinding, wholeImageRecipe } from '../tests/cluster/lib/sample.ts';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import type { Benchmark, Figure, Outcome, Run } from './lib/benchmark.ts';
import { answered } from './scale/daemon.ts';
import { at, idle } from './scale/figures.ts';
import { usageOf } from './scale/usage.ts';

export const benchmark: Benchmark = {
  about: 'API calls and CPU of the daemon at rest, with 10 to 500 services in Kubernetes',
  onRequest: true,
  async prepare() {
    // This process starts again in the cluster's network, and stays there.
    if (process.argv.slice(2).filter((word) => !word.startsWith('-')).length > 1)
      return 'run it without other benchmarks';
    delete process.env[CLUSTER_VARIABLE];
    return (await enterCluster([])) || undefined;
  },
  run: (run) => withScope((scope) => measure(scope, run)),
};

/** The daemon renews each watch once in this time. */
const SPAN_MS = 45_000;

async function measure(scope: Scope, { quick, note }: Run): Promise<Outcome> {
  const spanMs = quick ? SPAN_MS / 3 : SPAN_MS;
  await standInForNode(scope);
  const [fleet, image] = [await clusterFleet(scope), await sampleImage('one')];
  await placePods(fleet.namespace, 'all');
  await fleet.daemon();
  const figures: Figure[] = [];
  let present = 0;
  for (const size of quick ? [10, 20] : [10, 100, 500]) {
    const groups: (readonly string[])[] = [];
    for (; present < size; present += PER_REPOSITORY) groups.push(await addRepository(fleet, image, present));
    await deployGroups(fleet, groups, note);
    note(`${size} services run`);
    figures.push(...(await atRest(fleet, size, spanMs)));
  }
  const { gitVersion } = await admin<{ gitVersion: string }>('GET', '/version');
  const conditions = [`Each size was watched for ${spanMs / 1_000} s.`];
  return { figures, axis: 'services', versions: { Kubernetes: gitVersion }, conditions };
}

/** No pod runs. One server answers on the addresses of all, so that the daemon's probes pass. */
async function standInForNode(scope: Scope): Promise<void> {
  execFileSync('ip', ['route', 'add', 'local', `${NETWORKS.PODS}.0.0/16`, 'dev', 'lo']);
  const server = createServer((_, answer) => answer.end()).listen(SAMPLE_PORT);
  await once(server, 'listening');
  const api = await connectCluster({
    kubeconfig: await readFile(clusterFile('kubeconfig'), 'utf8'),
    timers: systemTimers,
  });
  assert.ok(api.ok);
  let pods = 0;
  const kubelet = await runKubelet(api.value, () => `${NETWORKS.PODS}.${++pods >> 7}.${1 + (pods & 127)}`);
  scope.after(async () => {
    kubelet.stop();
    server.close().closeAllConnections();
  });
}

async function addRepository(fleet: ClusterFleet, image: string, present: number): Promise<readonly string[]> {
  const targets = Array.from({ length: PER_REPOSITORY }, (_, index) => `web-${present + index}`);
  const repository = join(fleet.work, `services-${present}`);
  await mkdir(join(repository, 'deployment'), { recursive: true });
  git(repository, 'init', '--quiet', '--initial-branch=main');
  for (const target of targets)
    await writeFile(join(repository, `deployment/${target}.toml`), wholeImageRecipe(image, target));
  const commit = commitAll(repository, 'Services');
  for (const target of targets) {
    await writeFile(join(fleet.directory, `bindings/${target}.toml`), sampleBinding(repository, commit, { target }));
  }
  return targets;
}

async function atRest(
  { client, namespace, directory, runtime }: ClusterFleet,
  size: number,
  spanMs: number,
): Promise<Figure[]> {
  // First reports and the collection of garbage come to their end.
  await pause(spanMs / 9);
  const processes = fleetProcesses({ fleet: directory, runtime });
  const usage = (some: typeof processes) =>
    usageOf(
      some.map(({ pid }) => pid),
      spanMs,
    );
  const before = (await namespace.calls()).length;
  const [daemon, all] = await Promise.all([usage(processes.filter(({ what }) => what === 'daemon')), usage(processes)]);
  const calls = (await namespace.calls()).length - before;
  const { targets } = await answered(client.status());
  assert.equal(targets.filter(({ target, health }) => target.startsWith('web-') && health === 'healthy').length, size);
  assert.ok(before > size && calls >= 0, 'the audit log lacks calls');
  return [
    at(size)('API calls at rest', 'daemon', [(calls * 60_000) / spanMs], 'a minute'),
    ...idle(size, 'daemon', daemon),
    ...idle(size, 'all of Idunn', all),
  ];
}
