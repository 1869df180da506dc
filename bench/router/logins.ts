import { type Claim, claim, spread } from '../../proofs/lib/proof.ts';
import type { Figure } from '../lib/benchmark.ts';
import type { Contender } from './measure.ts';

/** The peer that is Idunn's router with its sample of logged-in requests. */
export const SAMPLING = 'logged-in';
const MOST_RATIO = 1.05;

/** Compares the router with and without its sample, under the load that has cookies. They take turns in each round. */
export async function samplingClaims(all: readonly Contender[], figures: readonly Figure[]): Promise<readonly Claim[]> {
  const costsOf = (peer: string): readonly number[] =>
    figures.find(({ name, of }) => name === 'browser: CPU for a request' && of === peer)?.samples ?? [];
  const [on, off] = [costsOf(SAMPLING), costsOf('Idunn')];
  if (on.length === 0) return [];
  const percent = spread(on.map((cost, round) => (100 * cost) / (off[round] ?? Number.NaN))).p50;
  const hasSampled = (await all.find(({ name }) => name === SAMPLING)?.hasSampled?.()) === true;
  return [
    claim('the router has sampled the requests', hasSampled),
    claim(
      `a request costs at most ${MOST_RATIO} times as much (${(percent / 100).toFixed(3)})`,
      percent <= 100 * MOST_RATIO,
    ),
  ];
}
