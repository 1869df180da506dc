import type { Evidence, Outcome } from '@idunn/kernel';
import type { IncarnationKey } from '@idunn/readiness';

export interface ShareOrder {
  /** Seeds the hash that assigns each client to a side, so that a larger share only adds clients. */
  readonly rollout: string;
  readonly candidate: {
    readonly incarnation: IncarnationKey;
    readonly activation: string;
    readonly backend: { readonly host: string; readonly port: number };
  };
  /** The candidate's share of the traffic, from 0 to 100 in steps of 0.01. */
  readonly percent: number;
  /** What the traffic is divided by: `client`, `request` or `cookie:NAME`. */
  readonly by: string;
  /** The candidate gets only `GET` and `HEAD`, and both sides count only those. */
  readonly readsOnly: boolean;
  /**
   * The name of the period in which requests are counted. A new name resets the counts. Changing the share under the
   * same name voids the window.
   */
  readonly window: string;
  /** `false`: the window counts no new requests, but its open requests may still complete. */
  readonly counting: boolean;
  /** This long after `counting` became `false`, the proxy counts the requests that are still open as failed. */
  readonly settleMs: number;
  /** Without a renewal, all traffic returns to the incumbent after this time. */
  readonly termMs: number;
  /**
   * The share needs no renewal, and outlasts a restart of the proxy within this boot. Its term begins only when none
   * of the route's present incarnations is a member any more.
   */
  readonly isKept?: true;
}

/** Each request that has begun is in exactly one of the seven counts after `begun`. */
export interface SideTally {
  readonly begun: number;
  readonly good: number;
  readonly clientErrors: number;
  readonly serverErrors: number;
  readonly failed: number;
  readonly clientLeft: number;
  readonly handedBack: number;
  readonly open: number;
  /** Distinct clients, counted up to a limit. */
  readonly clients: number;
  /** The highest sum of `clientErrors` and `clientLeft` for any one client. */
  readonly mostOfOneClient?: number;
  /** Time to the first byte: the upper bound and the count of each bucket that is not empty, in rising order. */
  readonly firstByte: readonly (readonly [upToMs: number, count: number])[];
}

export interface Tally {
  readonly window: string;
  /** The candidate's share of the traffic. It is 0 once the share has expired. */
  readonly percent: number;
  readonly counting: boolean;
  /** The route carries connections. `good` counts the established ones, and there are no responses. */
  readonly streams?: true;
  /** The proxy's id for these counts. It changes whenever the counts are reset, including after a restart. */
  readonly run: string;
  /** Why the counts are invalid: the share expired, or the route or a member changed meanwhile. */
  readonly voidBecause: string | null;
  readonly candidate: SideTally;
  readonly incumbent: SideTally;
}

/** What a proxy offers if it can send a part of a route's traffic to a process that is not a member. */
export interface SharePort {
  /**
   * Sets or renews the route's share. `null` ends it. Safe to repeat, and durable only for a share with `isKept`. The
   * share also ends when the candidate's incarnation is published or drained, or when the route is removed. An order
   * for an incarnation that is already served changes nothing.
   */
  share(route: string, order: ShareOrder | null): Promise<Outcome<'shared'>>;
  /** `absent`: the route has no share. */
  tally(route: string): Promise<Evidence<Tally>>;
}
