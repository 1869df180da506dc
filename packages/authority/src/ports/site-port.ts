import type { Digest, Evidence, Outcome } from '@idunn/kernel';
import type { StaticPlan } from '@idunn/release';

/** One release directory. Its id is that of the transaction which made it. */
export interface SiteRelease {
  readonly id: string;
  readonly plan: StaticPlan;
  /** The sealed release whose artifact it holds. */
  readonly release: Digest;
}

/** What stands at the current link. */
export type SiteLink =
  | { readonly kind: 'release'; readonly id: string }
  /** A directory, a file, or a link that names no release directory; `what` says which. */
  | { readonly kind: 'foreign'; readonly what: string };

export interface SiteCheck {
  /** The digest of the carried file's source as it is now. */
  readonly carry: Digest | null;
  /** They name sealed files that will not be served, and settings without effect. */
  readonly warnings?: readonly string[];
}

/** The release directories of a static target, its link, and the serving of that link. Every call may be repeated. */
export interface SitePort {
  /** `absent`: nothing is at that path. */
  link(plan: StaticPlan): Promise<Evidence<SiteLink>>;
  /** Makes the directory from the sealed release, whole or not at all. */
  install(site: SiteRelease, signal: AbortSignal): Promise<Outcome<'installed'>>;
  /** The directory digests to what was sealed (F13), the carry's source is a regular file, and the route is free. */
  check(site: SiteRelease, signal: AbortSignal): Promise<Outcome<SiteCheck>>;
  /** Copies the carried file, then renames a fresh link over the current one. It never replaces a foreign one. */
  flip(site: SiteRelease): Promise<Outcome<{ readonly carried: Digest | null }>>;
  /**
   * Has the plan's route answer from the link from now on, also after a crash or a reboot. It answers the id of the
   * release that a request through the route was served from (F19); `null` for a plan without a route.
   */
  serve(plan: StaticPlan): Promise<Outcome<{ readonly served: string | null }>>;
  /** The id of the release that answers one request through the plan's route. It changes nothing. */
  served(plan: StaticPlan): Promise<Evidence<string>>;
  /** Whether a route answers from a link of the target. Records that were restored from a backup may not know it. */
  isRouted(target: string): Promise<boolean>;
  /** Removes the route, and the link that a plan names. The directories stay, and so does a foreign link. */
  withdraw(target: string, plan: StaticPlan | null): Promise<Outcome<'withdrawn'>>;
  /** Deletes the other directories, but never the linked one, nor old assets that are still served (F4). */
  prune(plan: StaticPlan, keep: readonly string[]): Promise<Outcome<'pruned'>>;
}
