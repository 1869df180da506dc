import assert from 'node:assert/strict';
import { withScope } from '../../proofs/lib/stage.ts';
import { makeFleet, type Scope } from '../../tests/e2e/lib/fleet.ts';
import { BASELINE, type Baseline, NO_BASELINE } from '../lib/baseline.ts';
import type { Benchmark, Figure, Outcome, Run } from '../lib/benchmark.ts';
import type { Contestant } from './contestant.ts';
import { enter } from './idunn.ts';
import { CLIENTS, underLoad, upMs } from './trials.ts';

const ROUNDS = 20;
/** Where each route listens in the fleet's block of ports. The programs take theirs from the start of the block. */
const PORT_OFFSETS = { embedded: 18, unmodified: 19 };

interface Series {
  readonly version: string;
  readonly kind: string;
  readonly contestant: Contestant;
  readonly gapMs: number[];
  readonly upMs: number[];
}

/** Starts a fleet, and deploys each application twice: a first update reads programs from the disk. */
async function start(scope: Scope, version: string, command?: string): Promise<readonly Series[]> {
  const fleet = await makeFleet(scope);
  fleet.command = command ?? fleet.command;
  await fleet.daemon();
  const series: Series[] = [];
  for (const kind of ['embedded', 'unmodified'] as const) {
    const contestant = await enter(fleet, kind, Number(new URL(fleet.url).port) + PORT_OFFSETS[kind]);
    await upMs(contestant, 1);
    series.push({ version, kind, contestant, gapMs: [], upMs: [] });
  }
  return series;
}

async function compare(scope: Scope, { commit, command }: Baseline, { quick, note }: Run): Promise<Outcome> {
  const all = [...(await start(scope, commit, command)), ...(await start(scope, 'this version'))];
  for (let round = 1; round <= (quick ? 1 : ROUNDS); round += 1) {
    for (const series of round % 2 === 0 ? all : all.toReversed()) {
      series.upMs.push(await upMs(series.contestant, 2 * round));
      const { gapMs, failed, lost } = await underLoad(series.contestant, 2 * round + 1);
      if (failed + lost > 0) throw new Error(`${series.version}, ${series.kind}: ${failed} failed, ${lost} lost`);
      series.gapMs.push(gapMs);
    }
    note(`round ${round}`);
  }
  const figures = all.flatMap((series): Figure[] => [
    { name: `write gap, ${series.kind}`, of: series.version, unit: 'ms', samples: series.gapMs },
    { name: `command to serving, ${series.kind}`, of: series.version, unit: 'ms', samples: series.upMs },
  ]);
  return { figures, conditions: [`Under ${CLIENTS} clients, no request failed and no write was lost.`] };
}

export const benchmark: Benchmark = {
  about: 'The write gap and the time of `up`, beside another checkout of Idunn',
  onRequest: true,
  prepare: () => NO_BASELINE || undefined,
  run: (run) => withScope((scope) => compare(scope, BASELINE ?? assert.fail(), run)),
};
