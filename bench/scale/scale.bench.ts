import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { addSleepers } from '../../proofs/lib/sleepers.ts';
import { withScope } from '../../proofs/lib/stage.ts';
import { type Fleet, makeFleet } from '../../tests/e2e/lib/fleet.ts';
import type { Benchmark, Figure, Outcome, Run } from '../lib/benchmark.ts';
import { idleFigures, workFigures } from './idunn.ts';

const FULL = { sizes: [10, 100, 1_000], most: 5_000, step: 500, spanMs: 115_000, peerMs: 5_000, rounds: 10 };
const QUICK = { sizes: [10], most: 100, step: 90, spanMs: 3_000, peerMs: 1_000, rounds: 4 };
const MINUTES = Number(process.env['IDUNN_BENCH_MINUTES'] ?? 14);
const WITH_NOMAD = process.env['IDUNN_BENCH_NOMAD'] === '1';
/** What is kept of them for the last step of the growth, and the measurements after it. */
const LAST_MINUTES = 2;
/** The grown fleet is watched for this part of a round. */
const PART = 1 / 4;

export const benchmark: Benchmark = {
  about: 'idle cost, status, a deployment and a restart among 10 to 5,000 services, beside systemd',
  prepare() {
    const preparation = new URL('../../scripts/lib/preparation.mjs', import.meta.url);
    const install = `(await import(${JSON.stringify(preparation)})).installNomad()`;
    if (WITH_NOMAD) spawnSync(process.execPath, ['--eval', install], { stdio: ['ignore', 2, 2] });
    return MINUTES > 0 ? undefined : 'IDUNN_BENCH_MINUTES is not a number of minutes';
  },
  run: (run) =>
    withScope(async (scope) => {
      const { quick, note } = run;
      const { sizes, most, step, spanMs, rounds } = quick ? QUICK : FULL;
      const growUntilMs = performance.now() + (MINUTES - LAST_MINUTES) * 60_000;
      const fleets: { readonly fleet: Fleet; readonly size: number }[] = [];
      for (const size of sizes) {
        const fleet = await makeFleet(scope);
        await fleet.daemon();
        fleets.push({ fleet, size });
      }
      note(`deploying ${sizes.join(', ')} services`);
      await Promise.all(fleets.map(({ fleet, size }) => addSleepers(fleet, size, note)));
      // A sleeper reports every 115 s. Fleets that were deployed faster than that are watched for a whole round.
      note('watching the idle fleets, and measuring the peers');
      const watching = Promise.all(fleets.map(({ fleet, size }) => idleFigures(fleet, size, spanMs)));
      const [watched, peers] = await Promise.all([watching, measurePeers(run)]);
      const figures = watched.flat();
      const failures: string[] = [];
      const work = async (fleet: Fleet, size: number, starts: number): Promise<void> => {
        note(`working among ${size} services`);
        const measure = async () => void figures.push(...(await workFigures(fleet, size, rounds, starts)));
        failures.push(...(await failureOf(`The work among ${size} services`, measure)));
      };
      for (const { fleet, size } of fleets) {
        await work(fleet, size, 3);
        if (size !== sizes.at(-1)) await fleet.end();
      }

      const { fleet, size: from } = fleets.at(-1) ?? assert.fail('there is no fleet');
      let size = from;
      const failure = await failureOf(`The fleet beyond ${from} services`, async () => {
        for (; size < most && performance.now() < growUntilMs; size += step) {
          note(`growing to ${size + step} services`);
          await addSleepers(fleet, step, () => undefined, size);
        }
        if (size > from) {
          // The growth took several rounds, so the reports are spread evenly.
          note(`watching ${size} idle services`);
          figures.push(...(await idleFigures(fleet, size, spanMs * PART)));
          await work(fleet, size, 1);
        }
      });
      const conditions = [
        'Every service is a `sleep` without a route, state or build step. Idunn probes each by a command every 115 s.',
        `Idunn was watched idle for ${spanMs / 1_000} s; after the growth from ${from} services, for a quarter.`,
        ...failures,
        ...failure,
        ...(size < most && failure.length === 0
          ? [`${MINUTES} minutes were enough for ${size} of ${most} services.`]
          : []),
        ...peers.conditions,
      ];
      note('ending the fleet');
      return { ...peers, figures: [...figures, ...peers.figures], axis: 'services', conditions };
    }),
};

async function measurePeers({ quick, note }: Run): Promise<Outcome> {
  const { sizes, peerMs } = quick ? QUICK : FULL;
  // It looks for Nomad as it is loaded.
  const { measurePeer, PEERS } = await import('./peers.ts');
  const figures: Figure[] = [];
  const versions: Record<string, string> = {};
  const conditions = [`Each peer was watched idle for ${peerMs / 1_000} s.`];
  for (const peer of PEERS.filter(({ name }) => name !== 'Nomad' || WITH_NOMAD)) {
    const measure = async (): Promise<void> => {
      const measured = await measurePeer(peer, sizes, peerMs, note);
      figures.push(...measured.figures);
      versions[peer.name] = measured.version;
    };
    if (peer.lack === false) conditions.push(...(await failureOf(peer.name, measure)));
    else conditions.push(`${peer.name} is left out: ${peer.lack}.`);
  }
  return { figures, versions, conditions };
}

/** A part that fails takes no other figure with it. The command fails, and the result names the part. */
async function failureOf(part: string, measure: () => Promise<void>): Promise<readonly string[]> {
  try {
    await measure();
    return [];
  } catch (error) {
    console.error(`${part} failed:`, error);
    process.exitCode = 1;
    return [`${part} FAILED, and some of its figures are missing.`];
  }
}
