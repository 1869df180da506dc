// Decides how long a home waits between two rounds.

export const ROUND_EVERY_MS = 60_000;
/** Rounds take at most this share of one core, and freeze the service for at most this share of the time. */
const COST_SHARE = 0.05;
const LEAST_REST_MS = 2_000;
const [FIRST_RETRY_MS, LONGEST_RETRY_MS, LONGEST_COSTLY_RETRY_MS] = [1_000, 30_000, 600_000];

/**
 * The time from the start of one round to the start of the next. One costly round, such as the first after a move, does
 * not lengthen it. A freeze that waits for a slow disk takes little processor time, so both count.
 */
export function intervalMs(
  lastRounds: readonly Readonly<{ cpuMs: number; frozenMs: number }>[],
  leastMs = ROUND_EVERY_MS,
): number {
  const [last = 0, before = 0] = lastRounds.map(({ cpuMs, frozenMs }) => Math.max(cpuMs, frozenMs)).toReversed();
  return Math.round(Math.max(leastMs, Math.min(last, before) / COST_SHARE));
}

/**
 * The rest after some `failures` in a row. `costMs` is how long the last attempt worked on this machine. An attempt may
 * freeze the service before it fails, so repeated ones keep to the share of a round.
 */
export function retryMs(failures: number, costMs: number): number {
  const costlyMs = failures > 1 ? Math.min(costMs / COST_SHARE, LONGEST_COSTLY_RETRY_MS) : 0;
  return Math.max(costlyMs, Math.min(FIRST_RETRY_MS * 2 ** (failures - 1), LONGEST_RETRY_MS));
}

/**
 * The rest between two rounds before a move. Each round may freeze the service, so the rest grows while the move does
 * not begin.
 */
export const hastenedRestMs = (lastRoundMs: number, hastenedForMs: number): number =>
  Math.max(LEAST_REST_MS, lastRoundMs, hastenedForMs / 10);
