export interface WaitNote {
  /** A description of what is being waited for. */
  readonly what: string;
  /** ISO 8601. */
  readonly since: string;
  /** ISO 8601, or `null` when only the remedy ends it. */
  readonly until: string | null;
  /** The command or action that ends the wait. */
  readonly remedy: string;
}
