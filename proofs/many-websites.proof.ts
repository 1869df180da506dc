import { enterComposeHost, NO_COMPOSE_HOST, noImages, rebootHost } from '../tests/e2e/lib/compose-host.ts';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { NO_PEBBLE } from '../tests/e2e/lib/pebble.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { passedStages } from './lib/canary.ts';
import { startWitness } from './lib/compose/witness.ts';
import { jobRuns, orders } from './lib/many-websites/database.ts';
import { type Deployed, deploy, PATIENTLY, type Release } from './lib/many-websites/deploy.ts';
import { API_REPLICAS } from './lib/many-websites/files.ts';
import { killDuringRun } from './lib/many-websites/job.ts';
import * as judge from './lib/many-websites/judge.ts';
import { scheduleOf } from './lib/many-websites/schedule.ts';
import { type Shop, setUp } from './lib/many-websites/set-up.ts';
import { type Errand, Traffic } from './lib/many-websites/traffic.ts';
import { claim, type Proof, type ProofRun, spread } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

const FAILURES_SHOWN = 8;
const CANARY = ['--stages', '25,50', '--window', '20s'];
const ERRANDS_OF = { pages: ['frontend', 'admin'], api: ['read', 'write'] } as const;

export const proof: Proof = {
  name: 'many-websites',
  promise: 'A project with several websites, replicas, a job and a linked database loses nothing and stays protected.',
  skip: NO_COMPOSE_HOST || NO_PEBBLE || noImages('postgres:18'),
  async run(run) {
    await enterComposeHost();
    return withScope((scope) => measure(scope, run));
  },
};

/** Waits until each errand has been served, and as many containers as the API has replicas have answered. */
async function served(traffic: Traffic, errands: readonly Errand[], version?: number): Promise<void> {
  const from = traffic.visits.length;
  const missing = (): string[] => {
    const good = traffic.visits
      .slice(from)
      .filter((one) => one.status === 200 && (version ?? one.version) === one.version);
    const replicas = new Set(good.filter(({ errand }) => errand === 'write').map(({ container }) => container));
    const lacksReplicas = errands.includes('write') && replicas.size < API_REPLICAS;
    const unserved = errands.filter((errand) => !good.some((one) => one.errand === errand));
    return [...unserved, ...(lacksReplicas ? [`only ${replicas.size} replicas`] : [])];
  };
  await until(missing, (list) => list.length === 0, { limitMs: 300_000, againMs: 200 });
}

/** Returns the time from the power cut until everything served again, and whether the database started first. */
async function reboot(stage: Shop, traffic: Traffic): Promise<judge.Span & { readonly isOrdered: boolean }> {
  const { shop, store } = stage;
  const fromMs = performance.now();
  await rebootHost([shop.fleet.runtime]);
  stage.daemonPid = await shop.fleet.daemon();
  await served(traffic, Object.values(ERRANDS_OF).flat());
  const toMs = performance.now();
  const databaseMs = Date.parse((await store.containers())['db']?.startedAt ?? '');
  const isOrdered = Object.values(await shop.containers()).every(({ startedAt }) => Date.parse(startedAt) > databaseMs);
  return { fromMs, toMs, isOrdered };
}

async function measure(scope: Scope, run: ProofRun): ReturnType<Proof['run']> {
  const witness = await startWitness(scope);
  const stage = await setUp(scope, run);
  const { shop, store } = stage;
  const traffic = new Traffic(stage.ca);
  scope.after(() => traffic.stop());
  await served(traffic, Object.values(ERRANDS_OF).flat());

  const killedDuringRunAtMs = await killDuringRun(stage);

  let version = 0;
  async function release(change: Omit<Release, 'version'>): Promise<Deployed> {
    const beganMs = performance.now();
    const deployed = await deploy(stage, witness, { ...change, version: ++version });
    const seconds = Math.round((performance.now() - beganMs) / 1_000);
    run.note(
      `${version} ${JSON.stringify(change)}: ${deployed.outcome} in ${seconds} s ${deployed.refusal?.reason ?? ''}`,
    );
    const errands = change.changes.flatMap((folder) => ERRANDS_OF[folder]);
    await served(traffic, errands, deployed.outcome === 'admitted' ? version : undefined);
    return deployed;
  }

  const firstEvent = witness.events.length;
  const schedule = scheduleOf(run.quick);
  const deployments: Deployed[] = [];
  for (const deployment of schedule) deployments.push(await release(deployment));
  const apiEvents = witness.events.slice(firstEvent).filter(({ service, isCopy }) => service === 'api' && !isCopy);
  const replicas = judge.countRange(apiEvents, API_REPLICAS);

  run.note(await shop.must('rollout', 'enable', 'shop', ...CANARY));
  const good = await release({ changes: ['api'] });
  const rollout = await shop.fleet.client.rollout('shop');
  const stages = passedStages(rollout.ok ? rollout.value : null);
  const bad = await release({ changes: ['api'], failsWrites: true });

  const outage = await reboot(stage, traffic);
  const rebootedAtMs = Date.now();
  const runs = await until(
    () => jobRuns(store),
    (all) => all.some(({ fromMs }) => fromMs > rebootedAtMs),
    { ...PATIENTLY, limitMs: 180_000, againMs: 2_000 },
  );
  await traffic.stop();
  const stored = await until(
    () => orders(store),
    (all) => all.every(({ shipped }) => shipped),
    { againMs: 1_000 },
  );

  const { visits } = traffic;
  const [acknowledged, kept] = [judge.acknowledged(visits), new Set(stored.map(({ id }) => id))];
  const failures = judge.failures(visits, bad.version, outage);
  const killsInDeployments = deployments.flatMap(({ killedAtMs }) => killedAtMs ?? []);
  const kills = [killedDuringRunAtMs, ...killsInDeployments];
  const outsideReboot = visits.filter(({ sentMs, answeredMs }) => answeredMs < outage.fromMs || sentMs > outage.toMs);
  const figures = {
    handLines: stage.handLines(),
    deployments: deployments.length,
    kills: kills.length,
    requests: visits.length,
    writes: acknowledged.length,
    failed: failures.length,
    failedByBadCanary: visits.filter((one) => one.version === bad.version && one.status !== 200).length,
    lost: acknowledged.filter((id) => !kept.has(id)).length,
    mixed: judge.mixed(visits).length,
    jobRuns: runs.length,
    killsDuringRuns: kills.filter((atMs) => runs.some(({ fromMs, toMs }) => fromMs < atMs && atMs < toMs)).length,
    overlappingRuns: judge.overlappingPairs(runs),
    intrusionsRefused: visits.filter(({ errand, status }) => errand === 'intrusion' && status === 401).length,
    unprotected: judge.unprotected(visits).length,
    fewestReplicas: replicas.fewest,
    mostReplicas: replicas.most,
    waitMs: spread(outsideReboot.map(({ sentMs, answeredMs }) => answeredMs - sentMs)),
    rebootMs: Math.round(outage.toMs - outage.fromMs),
  };
  const kinds = new Set(failures.map(({ errand, status, body }) => `${errand}: ${status} ${body.slice(0, 160)}`));
  for (const kind of [...kinds].slice(0, FAILURES_SHOWN)) run.note(kind);
  return {
    figures,
    claims: [
      claim('no line was written by hand', figures.handLines === 0),
      claim(
        'each deployment was admitted, and served',
        deployments.every(({ outcome }) => outcome === 'admitted'),
      ),
      claim(
        'the daemon was killed at each planned step',
        killsInDeployments.length === schedule.filter((one) => one.killAt).length,
      ),
      claim('no request failed, outside the bad canary’s share and the reboot', figures.failed === 0),
      claim('no acknowledged write was lost', figures.lost === 0 && figures.writes > 100 * deployments.length),
      claim('no old frontend or admin tool answered after a new one', figures.mixed === 0),
      claim(
        'the API’s replicas were replaced one at a time',
        replicas.fewest >= API_REPLICAS - 1 && replicas.most <= API_REPLICAS + 1,
      ),
      claim('the good canary went through its stages', good.outcome === 'admitted' && stages === '1,2'),
      claim(
        'the bad canary got requests, and was aborted',
        bad.refusal?.code === 'rollout-broken' && figures.failedByBadCanary > 0,
      ),
      claim('no two runs of the job overlapped', figures.overlappingRuns === 0),
      claim(
        'a run of the job reached its end',
        runs.some(({ isFinished }) => isFinished),
      ),
      claim('the daemon was killed while the job ran', figures.killsDuringRuns > 0),
      claim(
        'nobody reached the admin tool without its password',
        figures.unprotected === 0 && figures.intrusionsRefused > 0,
      ),
      claim('after the reboot, the database started first', outage.isOrdered),
    ],
  };
}
