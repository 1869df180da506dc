export interface WaitNote {
  /** A description of what is being waited for. */
  readonly what: string;
  /** ISO 8601. */
  readonly since: string;
  /** The wait's deadline in ISO 8601, or `null` if the wait lasts until an operator acts. */
  readonly until: string | null;
  /** The command or action that ends the wait. */
  readonly remedy: string;
}
