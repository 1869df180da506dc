export interface WaitNote {
  /** What is waited on, in words. */
  readonly what: string;
  /** ISO 8601. */
  readonly since: string;
  /** ISO 8601, or `null` when only the remedy ends it. */
  readonly until: string | null;
  /** The command or deed that ends it. */
  readonly remedy: string;
}
