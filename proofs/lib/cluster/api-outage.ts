import { eventually } from '../../../tests/cluster/lib/admin.ts';
import { restartApiServer } from '../../../tests/cluster/lib/faults.ts';
import { clusterFleet } from '../../../tests/cluster/lib/fleet.ts';
import { addSample } from '../../../tests/cluster/lib/sample.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { claim, type ProofRun } from '../proof.ts';
import { addBalancer } from './balancer.ts';
import { failuresIn, sendRequests } from './requests.ts';
import { type ClusterFindings, readyPods, statusOf, straysOf, whenHealthy, writesOf } from './stage.ts';

const REPLICAS = 2;
/** The longest that Idunn keeps old pods after an outage. */
const KEPT_MS = 120_000;

/** K4: the API server is killed behind the daemon's back, and then in the middle of a deployment. */
export async function loseApiServer(scope: Scope, { note }: ProofRun): Promise<ClusterFindings> {
  const fleet = await clusterFleet(scope);
  const balancer = await addBalancer(scope, fleet);
  const web = await addSample(fleet, { replicas: REPLICAS });
  await fleet.daemon();
  await web.deploy('one');
  const requests = sendRequests(scope, await web.serves('one'), 20);
  const podNames = async (): Promise<string[]> => (await readyPods(fleet)).map(({ metadata }) => metadata.name).sort();
  const [[victim], before] = [await podNames(), await writesOf(fleet)];

  // A new API server has no history, so it cannot continue a watch that has missed this change.
  await balancer.hold(async () => {
    await fleet.namespace.api('DELETE', `pods/${victim}`);
    await eventually(podNames, ({ length }) => length === REPLICAS);
    await restartApiServer();
  });
  const names = (await podNames()).join();
  await eventually(
    async () => (await statusOf(fleet)).pods?.each.filter(({ ready }) => ready).map(({ name }) => name),
    (shown) => shown?.toSorted().join() === names,
  );
  await whenHealthy(fleet);
  const [watchesExpired, writes] = [balancer.expired(), (await writesOf(fleet)).slice(before.length)];
  note(`status shows the new pod, after ${watchesExpired} answers of 410 Gone`);

  await web.commit('two');
  const deploying = fleet.up('web');
  await eventually(
    () => fleet.namespace.list('replicasets'),
    ({ length }) => length === 2,
  );
  await restartApiServer(() =>
    eventually(
      () => statusOf(fleet),
      ({ health }) => health === 'unknown',
    ),
  );
  const { outcome } = await deploying;
  note(`a deployment across a restart of the API server: ${outcome.outcome} ${outcome.refusal?.reason ?? ''}`);
  const strays = await straysOf(fleet, KEPT_MS);
  const answers = await requests.stop();
  const failures = failuresIn(answers);
  const failed = failures.length;
  if (failed > 0) {
    const moments = [failures[0], failures.at(-1), answers.find(({ build }) => build === 'two')];
    const [first, last, switched] = moments.map((answer) => answer?.sentMs.toFixed(0));
    note(`requests failed from ${first} to ${last} ms, and the new build answered from ${switched} ms`);
  }
  return {
    figures: { apiRestarts: { watchesExpired, requests: answers.length, failed, strays: strays.length } },
    claims: [
      claim(
        'after 410 Gone the daemon learned what it had missed, and changed nothing',
        watchesExpired > 0 && writes.length === 0,
      ),
      claim(
        'a deployment outlasted the API server, and left no stray',
        outcome.outcome === 'admitted' && strays.length === 0,
      ),
      claim('no request failed meanwhile', failed === 0 && answers.at(-1)?.build === 'two'),
    ],
  };
}
