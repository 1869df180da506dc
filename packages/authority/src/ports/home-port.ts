import type { Digest, Outcome } from '@idunn/kernel';

/** Whether this boot of this machine may run a target of a region. */
export type HomeStanding =
  /** No claim is known. A plan with `region` gets its first claim from `announce`. Other plans need none. */
  | { readonly kind: 'unclaimed' }
  /** The claim names this boot, and the data in place is the claim's. Epochs start at `stamp` × 1,000,000. */
  | { readonly kind: 'here'; readonly stamp: number }
  /** The claim names this boot, and the service is about to arrive or to leave. Only `arrive` may start it. */
  | { readonly kind: 'moving'; readonly stamp: number }
  /** `machine: null`: no machine holds the claim. */
  | { readonly kind: 'elsewhere'; readonly machine: string | null }
  /** The target has a claim, or may have one, that this boot has not read (I10). */
  | { readonly kind: 'unknown'; readonly because: string };

/** The authority's view of the region. A service starts only in the run that its claim names. */
export interface HomePort {
  /** Served from a local copy. */
  standing(target: string): HomeStanding;
  /**
   * Called before the handover of a deployment or rollback whose plan has `region`. Stores the package, creates the
   * first claim, and records in the data which package may write next. Safe to repeat.
   */
  announce(
    target: string,
    sealed: { readonly plan: Digest; readonly release: Digest },
  ): Promise<Outcome<{ readonly stamp: number }>>;
  /** Calls the listener when the result of `standing` may have changed. */
  subscribe(listener: (target: string) => void): void;
}
