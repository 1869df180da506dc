// Estimates what is too large to count, with bounds wide enough that two estimates of the same data overlap. Pure.
import type { CountedSize } from '@idunn/authority';

/** The factor by which an estimate may be off. Two samples tell sizes apart if one is less than half the other. */
const MARGIN = { sample: 1.4, statistics: 3 } as const;
/** A server's statistics say little about so few rows. */
const STATISTICS_SLACK = 10_000;
/** A sample may have hit or missed so many parts like its largest by chance. */
const CHANCE_PARTS = 3;

export type Estimate = Required<Pick<CountedSize, 'estimate' | 'bounds'>>;

const within = (estimate: number, margin: number, slack: number): Estimate => ({
  estimate: Math.round(estimate),
  bounds: { least: Math.max(0, Math.floor(estimate / margin - slack)), most: Math.ceil(estimate * margin + slack) },
});

export const fromStatistics = (rows: number): Estimate => within(rows, MARGIN.statistics, STATISTICS_SLACK);

/** The rows or files that a sample has found in one place. It stands for `weight` such places. */
export interface SampledPart {
  readonly count: number;
  readonly weight: number;
}

/** `largest` is the most that one drawn part may hold. By default, that is the most that one did hold. */
export function fromSample(draws: readonly SampledPart[], largest?: number): Estimate {
  const estimate = draws.reduce((sum, { count, weight }) => sum + count * weight, 0);
  const unseen = draws.reduce((most, { count, weight }) => Math.max(most, (largest ?? count) * (weight - 1)), 0);
  return within(estimate, MARGIN.sample, CHANCE_PARTS * unseen);
}

/** At most `limit` items at even distances. `seed` shifts them, so that not every list gives its first item. */
export function spreadOver<Item>(items: readonly Item[], limit: number, seed: number): readonly Item[] {
  const picked = Math.min(items.length, Math.max(1, Math.floor(limit)));
  // Multiples of the golden ratio spread evenly between 0 and 1.
  const shift = (seed * 0.618_033_988_75) % 1;
  return Array.from({ length: picked }, (_, at) => Math.floor(((at + shift) * items.length) / picked)).flatMap((at) =>
    items.slice(at, at + 1),
  );
}

/** Adds an estimate to a size that is only a lower bound. One that the count has already disproved is left out. */
export function withEstimate(size: CountedSize, found: Estimate | undefined): CountedSize {
  if (found === undefined || size.estimate === undefined || found.bounds.most < size.count) return size;
  const bounds = { ...found.bounds, least: Math.max(size.count, found.bounds.least) };
  return { ...size, estimate: Math.max(size.count, found.estimate), bounds };
}
