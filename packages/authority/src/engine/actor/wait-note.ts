export interface WaitNote {
  /** A description of what is being waited for. */
  readonly what: string;
  /** ISO 8601. */
  readonly since: string;
  /** The wait's deadline in ISO 8601, or `null` if the wait lasts until an operator acts. */
  readonly until: string | null;
  /** The command or action that ends the wait. */
  readonly remedy: string;
  /** Names the usual waits, such as `seal` or `rehearsal`. Later versions may add codes. */
  readonly code?: string;
  /** Whether the remedy only says that the wait ends without an operator. Versions up to 0.2.0 omit it. */
  readonly endsAlone?: boolean;
  /** A refusal or a full disk prolongs the wait. */
  readonly hasFault?: boolean;
}
