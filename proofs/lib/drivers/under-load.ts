import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { claim, type Proof, type ProofRun, round, spread } from '../proof.ts';
import { type Deployment, PORT, type Stage } from './stage.ts';
import { startWriters } from './writers.ts';

const REST_MS = 100;
/** So that each deployment writes under its own epoch before the next begins. */
const WRITES_BETWEEN = 100;

/** Deploys ghostlight once, then again and again under writers that keep their connections. It is left running. */
export async function deployUnderLoad(
  scope: Pick<Scope, 'after'>,
  stage: Stage,
  { quick, note }: ProofRun,
  deploys = quick ? 2 : 20,
): ReturnType<Proof['run']> {
  const first = (await stage.up()).outcome;
  if (first.outcome !== 'admitted') throw new Error(`the first deployment: ${JSON.stringify(first)}`);
  note(`first deployment: admitted in ${round(first.durationMs)} ms`);
  const clients = quick ? 20 : 100;
  const writers = startWriters(scope, stage.server, { port: PORT, clients, restMs: REST_MS, name: 'light' });
  await writers.moreAcked(WRITES_BETWEEN);
  const deployments: Deployment[] = [];
  while (deployments.length < deploys) {
    await stage.change();
    const deployment = await stage.up();
    const { outcome, refusal } = deployment.outcome;
    note(`${deployments.push(deployment)} of ${deploys}: ${outcome} ${refusal?.reason ?? ''}`);
    await writers.moreAcked(WRITES_BETWEEN);
  }
  const { report, verdict } = await writers.stop();
  const failures = [...report.failures, ...report.strays];
  for (const failure of failures.slice(0, 5)) note(`failed: ${failure}`);
  const outcomes = deployments.map(({ outcome }) => outcome);
  const admitted = outcomes.filter(({ outcome }) => outcome === 'admitted').length;
  const gaps = outcomes.flatMap(({ writeGapMs }) => writeGapMs ?? []);
  // A proxy that counts nothing has no hold to tell; the writers' latency then bounds it.
  const holds = outcomes.flatMap(({ requests }) => (requests.measured === false ? [] : requests.longestHoldMs));
  return {
    figures: {
      deploys,
      admitted,
      clients,
      requests: report.requests,
      acked: report.acked.length,
      failed: failures.length,
      lost: verdict.lost,
      doubled: verdict.doubled,
      writeGapMs: spread(gaps),
      heldMs: holds.length === 0 ? null : spread(holds),
      latencyMs: spread(report.latenciesMs),
      durationMs: spread(outcomes.map(({ durationMs }) => durationMs)),
      phaseMedianMs: phaseMedians(deployments),
    },
    claims: [
      claim(`all ${deploys} deployments were admitted`, admitted === deploys),
      claim('no request failed on its first try', failures.length === 0),
      claim('no acknowledged write was lost', verdict.lost === 0),
      claim('no write was doubled', verdict.doubled === 0),
      claim('the hash chain is intact and epochs only rise', verdict.chainIntact && verdict.epochsRise),
      claim('each deployment wrote under an epoch of its own', verdict.epochs === deploys + 1),
      claim('a write gap was measured for each deployment', gaps.length === deploys),
    ],
  };
}

function phaseMedians(deployments: readonly Deployment[]): Record<string, number> {
  const phases = deployments.flatMap(({ events }) => events.filter((event) => event.event === 'phase'));
  const byName = Map.groupBy(phases, ({ phase }) => phase);
  return Object.fromEntries(
    [...byName].map(([phase, each]) => [phase, spread(each.flatMap(({ tookMs }) => tookMs ?? [])).p50]),
  );
}
