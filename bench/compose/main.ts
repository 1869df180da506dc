// Measures on a Docker host, and prints the benchmark's outcome as JSON.
import { chmod, mkdtemp, rm, symlink } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { withScope } from '../../proofs/lib/stage.ts';
import { HOME_VARIABLE } from '../../tests/e2e/lib/compose-host/engine.ts';
import { docker, enterComposeHost } from '../../tests/e2e/lib/compose-host.ts';
import { composeFleet } from '../../tests/e2e/lib/compose-project.ts';
import type { Scope } from '../../tests/e2e/lib/fleet.ts';
import type { Figure, Outcome } from '../lib/benchmark.ts';
import { summaries } from '../lib/result.ts';
import { byCompose, byIdunn, byInit, type Deployment } from './contenders.ts';

const isQuick = process.argv.includes('--quick');
const isOwnEngine = process.env['IDUNN_BENCH_DOCKER'] !== '1';
const [SIZES, ROUNDS] = isQuick ? [[2], 1] : [[5, 480], 5];
const CONTENDERS = ['Compose', 'Idunn', 'Idunn after init'] as const;

/** Lets the tests' helpers use the machine's engine and its client's settings. */
async function useMachineEngine(scope: Scope): Promise<void> {
  const home = await mkdtemp(join(tmpdir(), 'idunn-bench-'));
  scope.after(() => rm(home, { recursive: true, force: true }));
  await chmod(home, 0o755);
  await symlink(process.env['DOCKER_CONFIG'] ?? join(homedir(), '.docker'), join(home, 'client'));
  process.env[HOME_VARIABLE] = home;
}

async function measure(scope: Scope): Promise<Outcome> {
  if (!isOwnEngine) await useMachineEngine(scope);
  // Otherwise each build would ask the registry for its base.
  await docker('image', 'inspect', 'busybox').catch(() => docker('pull', 'busybox'));
  const fleet = await composeFleet(scope);
  await fleet.daemon();
  const figures: Figure[] = [];
  for (const size of SIZES) {
    console.error(`the first deployments, with ${size} MB`);
    const contenders = {
      Compose: await byCompose(scope, fleet, size),
      Idunn: await byIdunn(scope, fleet, size),
      'Idunn after init': await byInit(scope, fleet, size),
    };
    const done: Record<keyof typeof contenders, Deployment[]> = { Compose: [], Idunn: [], 'Idunn after init': [] };
    // Round 0 is not counted: it loads the code of the trial, and makes the first snapshot.
    for (let round = 0; round <= ROUNDS; round++) {
      for (const who of CONTENDERS) {
        const deployment = await contenders[who](`${who} ${round}`);
        console.error(`${who}: ${Math.round(deployment.wholeMs)} ms`);
        if (round > 0) done[who].push(deployment);
      }
    }
    const figure = (name: string, of: keyof typeof done, unit: string, read: (one: Deployment) => number): void =>
      void figures.push({ name, of, unit, size, samples: done[of].map(read) });
    for (const who of CONTENDERS) figure('build and switch', who, 'ms', (one) => one.wholeMs - one.trialMs);
    for (const who of CONTENDERS) figure('the whole command', who, 'ms', (one) => one.wholeMs);
    for (const who of CONTENDERS.slice(1)) figure('stored for one change', who, 'kB', (one) => one.storedBytes / 1_000);
  }
  const driver = await docker('info', '--format', '{{.Driver}}');
  const ratios = summaries(figures).flatMap(({ name, of, unit, size, ratio }) =>
    ratio === null || unit !== 'ms' ? [] : `${of}, ${name} with ${size} MB: ${ratio}`,
  );
  return {
    figures,
    axis: 'MB of unchanged layers',
    versions: {
      Docker: await docker('version', '--format', '{{.Server.Version}}'),
      Compose: await docker('compose', 'version', '--short'),
    },
    conditions: [
      `As multiples of Compose: ${ratios.join('; ')}.`,
      `${isOwnEngine ? 'The tests’ own' : 'The machine’s'} engine, with ${driver}.`,
    ],
  };
}

const lack = isOwnEngine && (await enterComposeHost());
if (lack) throw new Error(`There is no Docker host: ${lack}.`);
process.stdout.write(JSON.stringify(await withScope(measure)), () => process.exit());
