/** The phases of a deployment, in order. They never vary; what does not apply is recorded as such. */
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

/** Phases that lead to no admission: the way back before the fence and after it, the end of a target, and scaling. */
export type BackPhase = 'aborting' | 'returning' | 'stopping' | 'removing' | 'scaling';

/** A static release has these two between `planned` and `complete`. */
export type SitePhase = 'sealing' | 'flipping';

export const OUTCOMES = [
  'admitted',
  /** Continuity brought back what was admitted. */
  'restored',
  'unchanged',
  /** A command that admits nothing has done its work. */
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
