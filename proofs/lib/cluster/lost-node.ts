import assert from 'node:assert/strict';
import { fleetProcesses } from '../../../scripts/lib/end-fleet.mjs';
import { eventually } from '../../../tests/cluster/lib/admin.ts';
import { plainDeployment, sampleImage } from '../../../tests/cluster/lib/deployment.ts';
import type { LosableNode } from '../../../tests/cluster/lib/faults.ts';
import { clusterFleet } from '../../../tests/cluster/lib/fleet.ts';
import type { TestPod } from '../../../tests/cluster/lib/namespace.ts';
import { addSample, SAMPLE_PORT } from '../../../tests/cluster/lib/sample.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { claim, type ProofRun, round } from '../proof.ts';
import { failuresIn, podsHeard, type SampleAnswer, sendRequests } from './requests.ts';
import { type ClusterFindings, readyPods, selectedBy, straysOf, whenHealthy, writesOf } from './stage.ts';

interface Setting {
  readonly scope: Scope;
  readonly node: LosableNode;
  readonly replicas: number;
  readonly note: ProofRun['note'];
}

type Stage = () => Promise<ClusterFindings>;

const PER_SECOND = 20;
/** Kubernetes marks a lost node's pods one by one, and kube-proxy follows once a second. */
const SAME_TIME_S = 5;
/** Above the ports that the kernel hands out. */
const SOURCE_PORTS = { first: 61_000, count: 4_500 };

const secondsSince = (begunMs: number): number => round((performance.now() - begunMs) / 1_000);
const lastFailureS = (answers: readonly SampleAnswer[]): number =>
  round((failuresIn(answers).at(-1)?.sentMs ?? 0) / 1_000);

async function deployOnAllNodes({ scope, node, replicas }: Setting) {
  const fleet = await clusterFleet(scope);
  await node.place(fleet.namespace, 'all');
  const web = await addSample(fleet, { replicas });
  await fleet.daemon();
  await web.deploy('one');
  const isOnNode = ({ spec }: TestPod): boolean => spec.nodeName === node.name;
  const doomed = (await readyPods(fleet)).filter(isOnNode);
  assert.notEqual(doomed.length, 0, `no pod runs on ${node.name}`);
  const whenNoticed = () =>
    eventually(
      () => readyPods(fleet),
      (pods) => !pods.some(isOnNode),
    );
  return { fleet, web, url: await web.serves('one'), doomed, whenNoticed };
}

/** K3: every process of the fleet is dead. A plain Deployment loses the node beside it. */
export async function loseWithoutDaemon(setting: Setting): Promise<{ afterCut: Stage }> {
  const { scope, replicas, note } = setting;
  const { fleet, url, doomed, whenNoticed } = await deployOnAllNodes(setting);
  await plainDeployment(fleet.namespace, 'plain', await sampleImage('one'), replicas);
  await eventually(
    () => readyPods(fleet, 'app=plain'),
    ({ length }) => length === replicas,
  );
  const [plainUrl, selected] = [await fleet.namespace.serviceUrl('plain'), await selectedBy(fleet)];
  const processes = () => fleetProcesses({ fleet: fleet.directory, runtime: fleet.runtime });
  const daemonFirst = processes().toSorted(
    (one, other) => Number(other.what === 'daemon') - Number(one.what === 'daemon'),
  );
  for (const { pid } of daemonFirst) process.kill(pid, 'SIGKILL');
  return {
    async afterCut() {
      const cutMs = performance.now();
      // For two minutes conntrack sends the source port of an unanswered connection to the same pod again.
      let sent = 0;
      const from = { nextPort: () => SOURCE_PORTS.first + (sent++ % SOURCE_PORTS.count) };
      const [own, plain] = [
        sendRequests(scope, url, PER_SECOND, from),
        sendRequests(scope, plainUrl, PER_SECOND, from),
      ];
      await whenNoticed();
      const noticedS = secondsSince(cutMs);
      const earlier = own.answers.length;
      await eventually(
        () => podsHeard(own.answers.slice(earlier), 'one'),
        (pods) => pods === replicas,
      );
      const allServeS = secondsSince(cutMs);
      const [survivors, plainPods] = [processes().length, await readyPods(fleet, 'app=plain')];
      note(`${replicas} pods serve again without the daemon`);
      const before = await writesOf(fleet);
      await fleet.daemon();
      const { admitted } = await whenHealthy(fleet);
      const [answers, plainAnswers] = await Promise.all([own.stop(), plain.stop()]);
      const writesOfNextDaemon = (await writesOf(fleet)).slice(before.length);
      const outage = (some: readonly SampleAnswer[]) => ({
        requests: some.length,
        failed: failuresIn(some).length,
        lastFailureS: lastFailureS(some),
      });
      const lastS = lastFailureS(answers);
      return {
        figures: {
          podsLost: doomed.length,
          noticedS,
          allServeS,
          withoutDaemon: { ...outage(answers), pods: replicas },
          plainDeployment: { ...outage(plainAnswers), pods: plainPods.length },
          writesOfNextDaemon,
        },
        claims: [
          claim('all pods served again while no process of Idunn ran', daemonFirst.length > 1 && survivors === 0),
          claim('the cut failed requests, and they ended before all pods served', lastS > 0 && lastS < allServeS),
          claim(
            `they ended within ${SAME_TIME_S} s of a plain Deployment’s`,
            lastS < lastFailureS(plainAnswers) + SAME_TIME_S,
          ),
          claim('the next daemon kept the activation', selected !== undefined && admitted?.activation === selected),
          claim('it changed nothing in the cluster', before.length > 0 && writesOfNextDaemon.length === 0),
        ],
      };
    },
  };
}

/** K4: a deployment ends although pods of the old build still run on the lost node. */
export async function deployWhileLost(setting: Setting): Promise<{ afterCut: Stage; atReturn: Stage }> {
  const { scope, node, replicas, note } = setting;
  const { fleet, web, url, doomed, whenNoticed } = await deployOnAllNodes(setting);
  async function oldPodsRunning(): Promise<number> {
    const asked = doomed.map(({ status }) =>
      node.run('curl', '--max-time', '3', `${status.podIP}:${SAMPLE_PORT}`).catch(() => ''),
    );
    return (await Promise.all(asked)).filter((said) => said.startsWith('one ')).length;
  }
  return {
    async afterCut() {
      await whenNoticed();
      await web.commit('two');
      const begunMs = performance.now();
      const { outcome } = await fleet.up('web');
      const deployWhileLostS = secondsSince(begunMs);
      assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome));
      await eventually(
        () => fleet.client.transaction(outcome.transaction ?? ''),
        (said) => said.ok && said.value.phases.some(({ phase }) => phase === 'complete'),
      );
      note('a deployment is complete without the node');
      const [pods, running] = [await readyPods(fleet), await oldPodsRunning()];
      return {
        figures: { deployWhileLostS, drainedWhileLostS: secondsSince(begunMs) },
        claims: [
          claim(
            'a deployment completed while old pods ran on the lost node',
            pods.length === replicas && running === doomed.length,
          ),
        ],
      };
    },
    async atReturn() {
      const [requests, begunMs] = [sendRequests(scope, url, PER_SECOND), performance.now()];
      await eventually(fleet.namespace.pods, ({ length }) => length === replicas);
      const oldPodsEndS = secondsSince(begunMs);
      const [strays, running] = [await straysOf(fleet), await oldPodsRunning()];
      await eventually(
        () => podsHeard(requests.answers, 'two'),
        (pods) => pods === replicas,
      );
      const answers = await requests.stop();
      return {
        figures: { oldPodsEndS, requestsAtReturn: answers.length, strays: strays.length },
        claims: [
          claim('the old pods ended when the node returned', running === 0 && strays.length === 0),
          claim(
            'the new build answered every request meanwhile',
            answers.every(({ build }) => build === 'two'),
          ),
        ],
      };
    },
  };
}
