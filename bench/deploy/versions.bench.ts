import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { withScope } from '../../proofs/lib/stage.ts';
import { makeFleet, type Scope } from '../../tests/e2e/lib/fleet.ts';
import type { Benchmark, Figure, Outcome, Run } from '../lib/benchmark.ts';
import type { Contestant } from './contestant.ts';
import { enter } from './idunn.ts';
import { CLIENTS, underLoad, upMs } from './trials.ts';

const BASELINE = process.env['IDUNN_BENCH_BASELINE'];
/** The bundled command, as users run it. */
const COMMAND = 'node_modules/.cache/command/idunn.js';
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

/** Starts a fleet of the checkout, and deploys each application twice: a first update reads programs from the disk. */
async function start(scope: Scope, checkout: string, version: string): Promise<readonly Series[]> {
  const fleet = await makeFleet(scope);
  fleet.command = resolve(checkout, COMMAND);
  await fleet.daemon();
  const series: Series[] = [];
  for (const kind of ['embedded', 'unmodified'] as const) {
    const contestant = await enter(fleet, kind, Number(new URL(fleet.url).port) + PORT_OFFSETS[kind]);
    await upMs(contestant, 1);
    series.push({ version, kind, contestant, gapMs: [], upMs: [] });
  }
  return series;
}

async function compare(scope: Scope, baseline: string, { quick, note }: Run): Promise<Outcome> {
  const commit = execFileSync('git', ['-C', baseline, 'rev-parse', '--short=8', 'HEAD'], { encoding: 'utf8' }).trim();
  const all = [
    ...(await start(scope, baseline, commit)),
    ...(await start(scope, join(import.meta.dirname, '../..'), 'this version')),
  ];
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
  prepare: () =>
    BASELINE !== undefined && existsSync(join(BASELINE, COMMAND))
      ? undefined
      : 'set IDUNN_BENCH_BASELINE to another checkout, after npm run verify -- build there',
  run: (run) => withScope((scope) => compare(scope, BASELINE ?? '', run)),
};
