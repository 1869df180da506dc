import assert from 'node:assert/strict';
import { Agent } from 'node:http';
import { eventually } from '../tests/cluster/lib/admin.ts';
import { plainDeployment, sampleImage } from '../tests/cluster/lib/deployment.ts';
import { NO_CLUSTER } from '../tests/cluster/lib/enter.ts';
import { takeLosableNode } from '../tests/cluster/lib/faults.ts';
import { type ClusterFleet, clusterFleet } from '../tests/cluster/lib/fleet.ts';
import { NODES } from '../tests/cluster/lib/layout.ts';
import { isReady, type TestPod } from '../tests/cluster/lib/namespace.ts';
import { addSample } from '../tests/cluster/lib/sample.ts';
import { startTraefik, visit } from '../tests/cluster/lib/traffic.ts';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { failuresIn, podsHeard, type SampleAnswer, sendRequests } from './lib/cluster/requests.ts';
import { type ClusterFindings, inCluster, straysOf, together } from './lib/cluster/stage.ts';
import { claim, type Proof, type ProofRun, spread } from './lib/proof.ts';

const REPLICAS = 6;
/** On each of the two ways. */
const PER_SECOND = 50;
const LEAST_REQUESTS = 100;

export const proof: Proof = {
  name: 'cluster-deploy',
  promise: 'Deployments and rollbacks of six pods on three nodes fail no request, through kube-proxy and Traefik.',
  skip: NO_CLUSTER,
  run: inCluster(deploy),
};

/** One change of the build, from the command until the last old pod is gone. Times count from the command. */
interface Change {
  readonly direct: readonly SampleAnswer[];
  readonly traefik: readonly SampleAnswer[];
  readonly firstNewMs: number;
  readonly lastOldMs: number;
  readonly commandMs: number;
  readonly nodes: number;
}

async function deploy(scope: Scope, { quick, note }: ProofRun): Promise<ClusterFindings> {
  const fleet = await clusterFleet(scope);
  const { namespace } = fleet;
  await (await takeLosableNode(scope)).place(namespace, 'all');
  const web = await addSample(fleet, { replicas: REPLICAS, route: 'names = ["web.test"]' });
  await plainDeployment(namespace, 'plain', await sampleImage('one'), REPLICAS);
  const [traefik] = await together([startTraefik(scope, namespace), fleet.daemon().then(() => web.deploy('one'))]);
  const [changeWeb, changePlain] = await together([
    watchChanges(scope, fleet, { traefik, name: 'web', selector: 'idunn/target=web' }),
    watchChanges(scope, fleet, { traefik, name: 'plain', selector: 'app=plain' }),
  ]);
  async function idunn(verb: string): Promise<void> {
    const { code, out, err } = await fleet.idunn(verb, 'web');
    assert.equal(code, 0, out + err);
  }
  async function kubectl(...words: readonly string[]): Promise<void> {
    await namespace.kubectl(...words);
    await namespace.kubectl('rollout', 'status', 'deployment/plain', '--timeout=3m');
  }
  const [own, plain]: [Change[], Change[]] = [[], []];
  const tell = (who: string, changes: readonly Change[]): void =>
    note(
      `${who}: ${changes
        .slice(-2)
        .map((one) => `${Math.round(one.lastOldMs)} ms, ${summaryOf([one]).failed} failed`)
        .join('; ')}`,
    );

  for (let pair = 0; pair < (quick ? 1 : 10); pair++) {
    const build = `build${pair}`;
    await web.commit(build);
    own.push(await changeWeb(build, () => idunn('up')), await changeWeb('one', () => idunn('rollback')));
    tell('idunn up; rollback', own);
    // Fewer rounds are enough for the comparison.
    if (pair % 3 !== 0) continue;
    const image = await sampleImage(build);
    plain.push(await changePlain(build, () => kubectl('set', 'image', 'deployment/plain', `plain=${image}`)));
    plain.push(await changePlain('one', () => kubectl('rollout', 'undo', 'deployment/plain')));
    tell('kubectl set image; rollout undo', plain);
  }

  const [figures, strays] = [summaryOf(own), await straysOf(fleet)];
  const beside = Object.entries(summaryOf(plain)).map(([name, value]) => [`kubectl.${name}`, value] as const);
  const isLoaded = ({ direct, traefik }: Change): boolean => Math.min(direct.length, traefik.length) >= LEAST_REQUESTS;
  return {
    figures: { ...figures, strays: strays.length, ...Object.fromEntries(beside) },
    claims: [
      claim('no request failed', figures.failed === 0),
      claim(`each change met at least ${LEAST_REQUESTS} requests on each way`, own.every(isLoaded)),
      claim(
        'in each change the old build answered, and then the new one',
        own.every(({ lastOldMs }) => lastOldMs > 0),
      ),
      claim(
        'the pods of each build ran on three nodes',
        own.every(({ nodes }) => nodes === NODES.length),
      ),
      claim('no old set, Secret or pod is left', strays.length === 0),
    ],
  };
}

/** Waits until the service answers. Returns a function that measures one change of it under load. */
async function watchChanges(
  scope: Scope,
  { namespace }: ClusterFleet,
  { traefik, name, selector }: Readonly<Record<'traefik' | 'name' | 'selector', string>>,
): Promise<(build: string, command: () => Promise<void>) => Promise<Change>> {
  const url = await namespace.serviceUrl(name);
  const kept = { host: `${name}.test`, agent: new Agent({ keepAlive: true }) };
  const whenSettled = (): Promise<readonly TestPod[]> =>
    eventually(
      () => namespace.list<TestPod>(`pods?labelSelector=${selector}`),
      (pods) => pods.length === REPLICAS && pods.every(isReady),
    );
  await whenSettled();
  await eventually(
    () => Promise.all([visit(url), visit(traefik, kept)]),
    (both) => both.every(({ status }) => status === 200),
  );
  return async (build, command) => {
    const ways = [sendRequests(scope, url, PER_SECOND), sendRequests(scope, traefik, PER_SECOND, kept)] as const;
    const begunMs = performance.now();
    await command();
    const commandMs = performance.now() - begunMs;
    const pods = await whenSettled();
    await eventually(
      () => ways.map(({ answers }) => podsHeard(answers, build)),
      (heard) => heard.every((count) => count === REPLICAS),
    );
    const both = await Promise.all([ways[0].stop(), ways[1].stop()]);
    const timesOf = (isNew: boolean): number[] =>
      both
        .flat()
        .filter((one) => one.build !== null && (one.build === build) === isNew)
        .map(({ sentMs }) => sentMs);
    return {
      direct: both[0],
      traefik: both[1],
      firstNewMs: Math.min(...timesOf(true)),
      lastOldMs: Math.max(0, ...timesOf(false)),
      commandMs,
      nodes: new Set(pods.map(({ spec }) => spec.nodeName)).size,
    };
  };
}

function summaryOf(changes: readonly Change[]) {
  const [direct, traefik] = [changes.flatMap((one) => one.direct), changes.flatMap((one) => one.traefik)];
  const failures = failuresIn([...direct, ...traefik]);
  return {
    changes: changes.length,
    requests: direct.length + traefik.length,
    failed: failures.length,
    failedThrough: { kubeProxy: failuresIn(direct).length, traefik: failuresIn(traefik).length },
    failures: [...new Set(failures.map(({ body }) => body))],
    firstNewMs: spread(changes.map((one) => one.firstNewMs)),
    lastOldMs: spread(changes.map((one) => one.lastOldMs)),
    commandMs: spread(changes.map((one) => one.commandMs)),
  };
}
