import type { Digest, Outcome } from '@idunn/kernel';

/** This machine's copy of a static site whose home is another member. */
export interface SiteCopy {
  /** The package that this copy was made from. */
  readonly release: Digest;
  /** The copy is whole, and this machine's route answers from it. */
  readonly isServed: boolean;
}

/** Manages this machine's copies of static sites. Every call is safe to repeat. A copy outlives the daemon. */
export interface SiteCopies {
  of(service: string): SiteCopy | null;
  /** Makes the site's route answer from an installed package. Refuses a revoked build. */
  serve(service: string, release: Digest): Promise<Outcome<'served'>>;
  /** Removes the copy. If this machine serves the site as its home by now, that goes on. */
  drop(service: string): Promise<Outcome<'dropped'>>;
  /** Calls `listener` when a copy was removed without a call of `drop`. */
  subscribe(listener: (service: string) => void): void;
}
