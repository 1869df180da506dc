// Decides how long a home waits between two rounds.

export const ROUND_EVERY_MS = 60_000;
/** Rounds take at most this share of one core. */
const CPU_SHARE = 0.05;
const LEAST_REST_MS = 2_000;

/**
 * The time from the start of one round to the start of the next. `cpuMs` are the costs of the last rounds. One costly
 * round, such as the first after a move, does not lengthen it.
 */
export function intervalMs(cpuMs: readonly number[], leastMs = ROUND_EVERY_MS): number {
  const [last = 0, before = 0] = cpuMs.toReversed();
  return Math.round(Math.max(leastMs, Math.min(last, before) / CPU_SHARE));
}

/**
 * The rest between two rounds before a move. Each round may freeze the service, so the rest grows while the move does
 * not begin.
 */
export const hastenedRestMs = (lastRoundMs: number, hastenedForMs: number): number =>
  Math.max(LEAST_REST_MS, lastRoundMs, hastenedForMs / 10);
