import type { StaticPlan } from '@idunn/config';
import type { Digest, Evidence, Outcome, Question } from '@idunn/kernel';

/** One release directory. Its id is the id of the transaction that created it. */
export interface SiteRelease {
  readonly id: string;
  readonly plan: StaticPlan;
  /** The sealed release whose artifact the site serves. */
  readonly release: Digest;
}

/** What is at the path of the current link. */
export type SiteLink =
  | { readonly kind: 'release'; readonly id: string }
  /** A directory, a file, or a link that points to no release directory. `what` describes which. */
  | { readonly kind: 'foreign'; readonly what: string };

export interface SiteCheck {
  /** The digest of the operator's file that is copied into the site (`carry`), as that file is now. */
  readonly carry: Digest | null;
  /** Warnings about sealed files that will not be served, and about settings that have no effect. */
  readonly warnings?: readonly string[];
  /** The protections that the site's files declare for another host, and that the site would lack. */
  readonly questions?: readonly Question[];
}

/** The release directories of a static target, its link, and the serving of that link. Every call may be repeated. */
export interface SitePort {
  /** `absent`: nothing is at that path. */
  link(plan: StaticPlan): Promise<Evidence<SiteLink>>;
  /** Creates the directory from the sealed release, atomically. */
  install(site: SiteRelease, signal: AbortSignal): Promise<Outcome<'installed'>>;
  /**
   * Checks that the directory's digest matches the seal (F13), that the carried file's source is a regular file, and
   * that the route is free.
   */
  check(site: SiteRelease, signal: AbortSignal): Promise<Outcome<SiteCheck>>;
  /**
   * Makes a release live: copies the operator's `carry` file into it, then renames a new symbolic link over the current
   * one. It never replaces a link or file that is not Idunn's.
   */
  flip(site: SiteRelease): Promise<Outcome<{ readonly carried: Digest | null }>>;
  /**
   * Makes the plan's route serve from the link, even after a crash or a reboot. Returns the id of the release that
   * served a request through the route (F19), or `null` for a plan without a route.
   */
  serve(plan: StaticPlan): Promise<Outcome<{ readonly served: string | null }>>;
  /** The id of the release that answers one request through the plan's route. It changes nothing. */
  served(plan: StaticPlan): Promise<Evidence<string>>;
  /**
   * Whether a route serves from one of the target's links. Records restored from a backup may not include that route.
   */
  isRouted(target: string): Promise<boolean>;
  /** Removes the route, and the link that a plan names. The directories stay, and so does a foreign link. */
  withdraw(target: string, plan: StaticPlan | null): Promise<Outcome<'withdrawn'>>;
  /** Deletes the other directories, but never the linked one, nor old assets that are still served (F4). */
  prune(plan: StaticPlan, keep: readonly string[]): Promise<Outcome<'pruned'>>;
}
