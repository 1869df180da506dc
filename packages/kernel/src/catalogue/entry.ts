/** One error that a user can meet. Its code never changes its meaning. */
export interface CatalogueEntry {
  /** What happened, in one sentence without names. */
  readonly reason: string;
  /** What to do next. */
  readonly remedy: string;
  /** Whose fault it is: the user's input, or the system underneath. */
  readonly blame: 'user' | 'system';
  /** Whether the same request can succeed later without a change. */
  readonly retry: 'retryable' | 'final';
}

/** Preserves the literal types of the codes in one section of the catalogue. */
export const entries = <const T extends Readonly<Record<string, CatalogueEntry>>>(part: T): T => part;

// The four pairs of `blame` and `retry`. An entry spreads one of them.
export const USER_FINAL = { blame: 'user', retry: 'final' } as const;
export const USER_RETRYABLE = { blame: 'user', retry: 'retryable' } as const;
export const SYSTEM_FINAL = { blame: 'system', retry: 'final' } as const;
export const SYSTEM_RETRYABLE = { blame: 'system', retry: 'retryable' } as const;
