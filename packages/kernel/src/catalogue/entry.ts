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

type Texts = Pick<CatalogueEntry, 'reason' | 'remedy'>;

// One constructor for each pair of `blame` and `retry`.
export const userFinal = (texts: Texts): CatalogueEntry => ({ ...texts, blame: 'user', retry: 'final' });
export const userRetryable = (texts: Texts): CatalogueEntry => ({ ...texts, blame: 'user', retry: 'retryable' });
export const systemFinal = (texts: Texts): CatalogueEntry => ({ ...texts, blame: 'system', retry: 'final' });
export const systemRetryable = (texts: Texts): CatalogueEntry => ({ ...texts, blame: 'system', retry: 'retryable' });
