/**
 * All programs on a machine repeat their presence at multiples of this CLOCK_MONOTONIC time, in milliseconds. A
 * receiver of a thousand presences then wakes once for many.
 */
export const TOGETHER_MS = 5_000;
/** Only periods of at least this length are aligned. Alignment could cut a shorter period by a tenth or more. */
const LONG_PERIOD_MS = 10 * TOGETHER_MS;

/** True for a period that is long enough to be shifted to a common moment. */
export const isRepeatedTogether = (everyMs: number): boolean => everyMs >= LONG_PERIOD_MS;

/**
 * Milliseconds from `nowMs` until the next presence is due: `everyMs`, or a little less to align with the last common
 * moment.
 */
export function repeatDelayMs(nowMs: number, everyMs: number): number {
  if (!isRepeatedTogether(everyMs)) return everyMs;
  // Round up: a timer that fires slightly early would be a full five seconds early the next time.
  return Math.ceil(everyMs - ((nowMs + everyMs) % TOGETHER_MS));
}
