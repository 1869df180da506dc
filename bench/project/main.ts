// Measures on the tests' Docker host, and prints the benchmark's outcome as JSON.
import { cpus } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { Load, send } from '../../proofs/lib/load.ts';
import { claim } from '../../proofs/lib/proof.ts';
import { withScope } from '../../proofs/lib/stage.ts';
import { docker, enterComposeHost } from '../../tests/e2e/lib/compose-host.ts';
import { composeFleet } from '../../tests/e2e/lib/compose-project.ts';
import type { Scope } from '../../tests/e2e/lib/fleet.ts';
import { until } from '../../tests/e2e/lib/until.ts';
import { pairVersions } from '../deploy/pairs.ts';
import type { Figure, Outcome } from '../lib/benchmark.ts';
import { byCompose, byIdunn, byKamalProxy, type Contender, HEALTH_INTERVAL } from './contenders.ts';
import { FIGURES } from './readme.ts';

const ROUNDS = process.argv.includes('--quick') ? 1 : 7;
const VISITORS = { clients: 8, restMs: 20, paths: { post: '/orders', read: '/' } };
/** Writes before the command, and again after the old container is gone. */
const MARGIN_WRITES = 200;
const IDLE = { share: 0.85, sampleMs: 500, samples: 10 };

interface Deployment {
  readonly requests: number;
  readonly failed: number;
  readonly lost: number;
  readonly pauseMs: number;
  readonly liveMs: number;
}

function cpuTimes(): { readonly idle: number; readonly all: number } {
  const times = cpus().map((core) => core.times);
  const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
  return { idle: sum(times.map(({ idle }) => idle)), all: sum(times.flatMap((one) => Object.values(one))) };
}

/** Idunn packs its backup after the command has ended. That must not weigh on the next contender. */
async function letMachineSettle(): Promise<void> {
  for (let sample = 0; sample < IDLE.samples; sample++) {
    const before = cpuTimes();
    await pause(IDLE.sampleMs);
    const after = cpuTimes();
    if (after.idle - before.idle >= IDLE.share * (after.all - before.all)) return;
  }
}

async function underWrites(contender: Contender, version: string): Promise<Deployment> {
  await contender.prepare(version);
  await letMachineSettle();
  const { port } = contender;
  const load = new Load({ ...VISITORS, port, name: version });
  const margin = (enough = load.acked + MARGIN_WRITES) => until(() => load.acked >= enough, Boolean);
  let begunMs: number;
  try {
    await margin();
    begunMs = Date.now();
    await contender.deploy();
    await margin();
  } finally {
    await load.stop();
  }
  const { requests, acked, failures, strays } = await load.stop();
  const firstNew = acked.find((write) => 'version' in write && write.version === version);
  if (firstNew === undefined) throw new Error(`${version} has acknowledged no write.`);
  const times = [begunMs, ...acked.map(({ receivedAtMs }) => receivedAtMs).filter((atMs) => atMs >= begunMs)];
  const stored = new Set(JSON.parse((await send({ port, method: 'GET', path: '/ids' })).body) as string[]);
  return {
    requests,
    failed: failures.length + strays.length,
    lost: acked.filter(({ id }) => !stored.has(id)).length,
    pauseMs: times.reduce((longest, atMs, at) => Math.max(longest, atMs - (times[at - 1] ?? atMs)), 0),
    liveMs: firstNew.receivedAtMs - begunMs,
  };
}

async function measure(scope: Scope): Promise<Outcome> {
  // Otherwise each build would ask the registry for its base.
  await docker('pull', 'node:26');
  const fleet = await composeFleet(scope);
  await fleet.daemon();
  console.error('the first deployments');
  const entries = Object.entries({
    Compose: await byCompose(fleet),
    'kamal-proxy': await byKamalProxy(scope, fleet),
    Idunn: await byIdunn(fleet),
  }).map(([name, contender]) => ({ name, contender, done: [] as Deployment[] }));

  // Round 0 is not counted: it loads the code of the rehearsal, and makes the first snapshot.
  for (let round = 0; round <= ROUNDS; round++) {
    const first = round % entries.length;
    for (const { name, contender, done } of [...entries.slice(first), ...entries.slice(0, first)]) {
      // The name keeps a contender from taking another's layer out of the build cache.
      const deployment = await underWrites(contender, `${name}-${round}`);
      console.error(`${name}: ${JSON.stringify(deployment)}`);
      if (round > 0) done.push(deployment);
    }
  }

  const total = (done: readonly Deployment[], key: keyof Deployment) => done.reduce((sum, one) => sum + one[key], 0);
  const counts = (name: string, unit: string, key: keyof Deployment): Figure[] =>
    entries.map(({ name: of, done }) => ({ name, of, unit, samples: [total(done, key)] }));
  const times = (name: string, key: keyof Deployment): Figure[] =>
    entries.map(({ name: of, done }) => ({ name, of, unit: 'ms', samples: done.map((one) => one[key]) }));
  const ofIdunn = entries.find(({ name }) => name === 'Idunn')?.done ?? [];
  return {
    figures: [
      ...counts(FIGURES.sent, 'requests', 'requests'),
      ...counts(FIGURES.failed, 'requests', 'failed'),
      ...counts('lost', 'writes', 'lost'),
      ...times(FIGURES.pause, 'pauseMs'),
      ...times(FIGURES.live, 'liveMs'),
    ],
    versions: {
      Docker: await docker('version', '--format', '{{.Server.Version}}'),
      Compose: await docker('compose', 'version', '--short'),
      'kamal-proxy': pairVersions()['kamal-proxy'] ?? 'unknown',
    },
    conditions: [
      `Deployments of each under ${VISITORS.clients} clients: ${ROUNDS}. Counts are their totals.`,
      `kamal-proxy checks the new container every ${HEALTH_INTERVAL} (default: 1 s). Idunn has its defaults.`,
    ],
    claims: [
      claim('Idunn failed no request', total(ofIdunn, 'failed') === 0),
      claim('Idunn lost no write', total(ofIdunn, 'lost') === 0),
    ],
  };
}

const lack = await enterComposeHost();
if (lack) throw new Error(`There is no Docker host: ${lack}.`);
process.stdout.write(JSON.stringify(await withScope(measure)), () => process.exit());
