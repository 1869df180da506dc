import type { PresenceState } from '@idunn/workload/attending';

export interface Thresholds {
  /** The number of consecutive good readings needed for a verdict. */
  readonly successes: number;
  /** The number of consecutive bad readings needed for a verdict. */
  readonly failures: number;
}

/** The result of the readings so far. `unproven` until the first verdict. */
export type ProbeVerdict = 'unproven' | 'good' | 'bad';

export interface ProbeHealth {
  readonly verdict: ProbeVerdict;
  /** The current streak of readings with the same result. `null` before the first reading. */
  readonly run: { readonly good: boolean; readonly count: number } | null;
}

export const healthOf = (verdict: ProbeVerdict): ProbeHealth => ({ verdict, run: null });

/**
 * Adds one reading. The verdict changes only after as many consecutive equal readings as the contract requires (F11). A
 * program that was never good is still starting, not `bad`.
 */
export function judge(health: ProbeHealth, good: boolean, { successes, failures }: Thresholds): ProbeHealth {
  const count = health.run?.good === good ? health.run.count + 1 : 1;
  const run = { good, count };
  if (good) return { verdict: count >= successes ? 'good' : health.verdict, run };
  return { verdict: count >= failures && health.verdict === 'good' ? 'bad' : health.verdict, run };
}

/** The inputs to a program's presence state other than its health. */
export interface WritePermission {
  readonly stateful: boolean;
  readonly runsBeforeGrant?: boolean;
  /** The granted epoch. `null` before the grant, and always for a stateless program. */
  readonly epoch: number | null;
}

/**
 * The presence state to sign for the program, or `null` if there is none yet. A stateless program gets no presence
 * until it is proven healthy, because `warming` would mean that it may take over the traffic (I7). A stateful program
 * waits in its launcher, so it is `warming` from the start and becomes active only after its grant. One that runs
 * before its grant must be proven healthy first, and is `warming` from then until the grant.
 */
export function stateOf(
  health: ProbeHealth,
  { stateful, runsBeforeGrant, epoch }: WritePermission,
): PresenceState | null {
  const isGated = stateful && runsBeforeGrant !== true;
  if (isGated && epoch === null) return 'warming';
  switch (health.verdict) {
    case 'unproven':
      return isGated ? 'warming' : null;
    case 'good':
      return stateful && epoch === null ? 'warming' : 'active';
    case 'bad':
      return 'degraded';
  }
}
