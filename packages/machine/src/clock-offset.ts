import { DRIFT } from './limits.ts';

/** Bounds on the hub's monotonic clock minus the agent's, valid at `atMs` on the hub's clock. */
export interface ClockOffset {
  readonly leastMs: number;
  readonly mostMs: number;
  readonly atMs: number;
}

/** The bounds at a later moment: the clocks may have drifted. */
export function offsetAt({ leastMs, mostMs, atMs }: ClockOffset, nowMs: number): ClockOffset {
  const driftMs = DRIFT * (nowMs - atMs);
  return { leastMs: leastMs - driftMs, mostMs: mostMs + driftMs, atMs: nowMs };
}

/**
 * Updates the bounds, given that the agent read `agentMs` between the hub's `sentMs` and `nowMs`. A slow exchange never
 * widens them.
 */
export function measured(before: ClockOffset | null, sentMs: number, agentMs: number, nowMs: number): ClockOffset {
  const fresh = { leastMs: sentMs - agentMs, mostMs: nowMs - agentMs, atMs: nowMs };
  const known = offsetAt(before ?? fresh, nowMs);
  const leastMs = Math.max(known.leastMs, fresh.leastMs);
  const mostMs = Math.min(known.mostMs, fresh.mostMs);
  // If the old and new bounds do not overlap, one machine has slept, and only the new bounds are valid.
  return leastMs <= mostMs ? { leastMs, mostMs, atMs: nowMs } : fresh;
}
