/**
 * Services, workers and containers share this rule. A crash loop is `crashes` crashes in a row, each less than
 * `apartMs` after the previous one.
 */
export const CRASH_LOOP = { crashes: 3, apartMs: 45 * 60_000 } as const;

const CALM = { factor: 3, leastMs: 60_000, mostMs: 120 * 60_000 } as const;

/** How long a recurring failure must stay away to count as over. The time grows with its longest pause so far. */
export const calmNeededMs = (pausesMs: readonly number[]): number =>
  Math.min(CALM.mostMs, Math.max(CALM.leastMs, CALM.factor * Math.max(...pausesMs)));

/**
 * The pauses between the crashes of the newest series. A pause of `apartMs` or more begins a new series. Both the
 * argument and the result are ordered oldest first.
 */
export function pausesBetween(crashesMs: readonly number[]): readonly number[] {
  const pausesMs = crashesMs.slice(1).map((atMs, index) => atMs - (crashesMs[index] ?? atMs));
  return pausesMs.slice(pausesMs.findLastIndex((ms) => ms >= CRASH_LOOP.apartMs) + 1);
}
