import { PHASES } from '@idunn/authority';
import { eventually } from '../tests/cluster/lib/admin.ts';
import { NO_CLUSTER } from '../tests/cluster/lib/enter.ts';
import { clusterFleet } from '../tests/cluster/lib/fleet.ts';
import { addSample } from '../tests/cluster/lib/sample.ts';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { killIn } from '../tests/e2e/lib/kill-in.ts';
import { failuresIn, type SampleAnswer, sendRequests } from './lib/cluster/requests.ts';
import {
  type ClusterFindings,
  inCluster,
  readyPods,
  selectedBy,
  straysOf,
  together,
  whenHealthy,
} from './lib/cluster/stage.ts';
import { claim, type Proof, type ProofRun, spread } from './lib/proof.ts';

const QUICK: readonly string[] = ['activation-issued', 'candidate-started', 'ready-observed', 'draining'];
const REPLICAS = 2;

export const proof: Proof = {
  name: 'cluster-crash',
  promise: 'In a cluster a deployment survives the daemon’s death in each phase, with one selected set and no stray.',
  skip: NO_CLUSTER,
  run: inCluster(crash),
};

interface Kill {
  readonly isInItsPhase: boolean;
  readonly outcome: string;
  readonly recoveryMs: number;
  /** The Service selects the admitted activation, and all its pods are ready. */
  readonly isSelected: boolean;
  readonly strays: readonly string[];
  readonly answers: readonly SampleAnswer[];
}

async function crash(scope: Scope, { quick, note }: ProofRun): Promise<ClusterFindings> {
  const phases = PHASES.filter((phase) => phase !== 'complete' && (!quick || QUICK.includes(phase)));
  // A deployment mostly waits for its drain, so several fleets share the phases.
  const waiting = phases.values();
  const kills = (await together(Array.from({ length: quick ? 2 : 3 }, () => killInEach(scope, waiting, note)))).flat();
  const [answers, strays] = [kills.flatMap((one) => one.answers), kills.flatMap((one) => one.strays)];
  const count = (holds: (kill: Kill) => boolean): number => kills.filter(holds).length;
  const figures = {
    kills: kills.length,
    killsInTheirPhase: count((one) => one.isInItsPhase),
    admitted: count(({ outcome }) => outcome === 'admitted'),
    killToOutcomeMs: spread(kills.map((one) => one.recoveryMs)),
    strays: strays.length,
    requests: answers.length,
    failed: failuresIn(answers).length,
  };
  const sawBoth = ({ answers: some }: Kill): boolean => new Set(some.flatMap(({ build }) => build ?? [])).size === 2;
  return {
    figures,
    claims: [
      claim('the next daemon admitted every deployment', figures.admitted === phases.length),
      claim(
        'after each, the Service selected the admitted activation',
        kills.every((one) => one.isSelected),
      ),
      claim('no other set, Secret or pod was left', strays.length === 0),
      claim('requests reached the old and the new build each time', kills.every(sawBoth)),
      claim('no request failed', figures.failed === 0),
    ],
  };
}

async function killInEach(scope: Scope, phases: Iterable<string>, note: ProofRun['note']): Promise<readonly Kill[]> {
  const fleet = await clusterFleet(scope);
  const web = await addSample(fleet, { replicas: REPLICAS });
  let pid = await fleet.daemon();
  await web.deploy('one');
  const url = await web.serves('one');
  const kills: Kill[] = [];
  for (const phase of phases) {
    await web.commit(phase);
    const requests = sendRequests(scope, url, 20);
    let diedIn = phase;
    const at = { pid, target: 'web', phase, operation: `killed-in-${phase}` };
    const transaction = await killIn(fleet, at, (last) => void (diedIn = last));
    const killedMs = performance.now();
    pid = await fleet.daemon();
    const result = await eventually(
      () => fleet.client.transaction(transaction).then((said) => (said.ok ? said.value.result : null)),
      (ended) => ended !== null,
    );
    const recoveryMs = performance.now() - killedMs;
    const outcome = `${result?.outcome} ${result?.refusal?.reason ?? ''}`.trim();
    const strays = await straysOf(fleet);
    const [{ admitted }, selected, pods] = [await whenHealthy(fleet), await selectedBy(fleet), await readyPods(fleet)];
    const isSelected = selected !== undefined && selected === admitted?.activation && pods.length === REPLICAS;
    const answers = await requests.stop();
    kills.push({ isInItsPhase: diedIn === phase, outcome, recoveryMs, isSelected, strays, answers });
    note(`killed at ${phase}, last told ${diedIn}: ${[outcome, ...strays].join(', ')}`);
  }
  return kills;
}
