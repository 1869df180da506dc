/** The phases of a deployment, in order. They never vary. A phase that does not apply is recorded as not applicable. */
export const PHASES = [
  'planned',
  'materialized',
  'sealed',
  'expected-published',
  'activation-issued',
  'candidate-started',
  'activation-observed',
  'warming',
  'incumbent-fenced',
  'write-lease-granted',
  'ready-observed',
  'route-published',
  'route-observed',
  'fence-cleared',
  'draining',
  'complete',
] as const;

export type Phase = (typeof PHASES)[number];

/**
 * Phases that lead to no admission: aborting before the fence, rolling back after it, stopping or removing a target,
 * and scaling.
 */
export type BackPhase = 'aborting' | 'returning' | 'stopping' | 'removing' | 'scaling';

/** A static release has these two between `planned` and `complete`. */
export type SitePhase = 'sealing' | 'flipping';

export const OUTCOMES = [
  'admitted',
  /** Continuity restarted the admitted release. */
  'restored',
  'unchanged',
  /** A command that admits nothing has completed. */
  'done',
  'rejected',
  'aborted',
  'cancelled',
  'expired',
  'rolled-back',
  'operator-required',
  'waiting',
] as const;

export type OutcomeName = (typeof OUTCOMES)[number];
