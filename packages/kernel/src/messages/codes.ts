/** The waits that a client tells apart. */
export type WaitCode =
  | 'plan'
  | 'tree'
  | 'seal'
  | 'rehearsal'
  | 'migration-rehearsal'
  | 'replay'
  | 'drain'
  | 'backup'
  | 'first-report'
  | 'pods'
  | 'active'
  | 'containers'
  | 'observer-confirmation'
  | 'observer-start'
  | 'rollout-window'
  | 'rollout-operator';

/** What code may know about a wait. Its `what` and `remedy` are only for people. */
export interface WaitFacts {
  readonly code?: WaitCode;
  /** The wait ends without an operator, and its remedy only says so. */
  readonly endsAlone?: boolean;
  /** A refusal or a full disk prolongs the wait, so it is not ordinary, whatever its code. */
  readonly hasFault?: boolean;
}

/**
 * Tells apart refusals that share a code. It travels in `detail`, because scripts depend on the code, and released
 * versions refuse a stored refusal with a new code or field.
 */
export type Subcode =
  | 'cancelled-in-scaling'
  | 'daemon-missing'
  | 'daemon-of-another-user'
  | 'needs-setup-option'
  | 'no-container-port'
  | 'no-fleet-named'
  | 'no-start-command'
  | 'start-failed'
  | 'terms-not-agreed'
  | 'unknown-field'
  | 'unknown-route';

/** A refusal, from this process or from the API. */
export interface AnyRefusal {
  readonly code: string;
  readonly reason: string;
  readonly remedy: string;
  readonly detail?: unknown;
}

/** The `detail` of a refusal with this subcode. */
export const subcode = (name: Subcode): { subcode: Subcode } => ({ subcode: name });

/** The step of a note about how far a long copy is. It tells such notes from the others of a deployment. */
export const COPY_STEP = 'progress';
