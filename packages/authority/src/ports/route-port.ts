import type { Evidence, Outcome } from '@idunn/kernel';
import type { IncarnationKey } from '@idunn/readiness';
import type { RouteContract } from '@idunn/release';
import type { SharePort } from './share-port.ts';

export interface RouteMember {
  readonly incarnation: IncarnationKey;
  readonly activation: string;
  readonly backend: { readonly host: string; readonly port: number };
  /** As it is read: the Unix socket that the proxy uses in the place of `backend`. */
  readonly socket?: string;
  /** As it is read: why the proxy sends it nothing. */
  readonly absent?: string;
}

export interface RouteState {
  readonly route: string;
  /** Generation of the snapshot that the proxy serves. */
  readonly generation: number;
  readonly listen: { readonly host: string; readonly port: number };
  readonly protocol: 'http' | 'tcp';
  /** Names that the route is told apart by; empty: none. */
  readonly names: readonly string[];
  /** Path prefixes that it is told apart by under those names; left out: none. */
  readonly prefixes?: readonly string[];
  /** What it serves TLS with; empty: it does not. */
  readonly certificates: readonly CertificateState[];
  readonly members: readonly RouteMember[];
  /** Requests and streams that faults of the proxy's own ended lately; left out when there are none. */
  readonly faults?: number;
  /** The proxy has not taken up what was published, or somebody changed Idunn's file there. */
  readonly amiss?: { readonly kind: 'lagging' | 'edited'; readonly because: string };
  /** Where an allow is on record: `true` while it stands in the firewall, else why it does not. */
  readonly firewall?: true | string;
}

export interface CertificateState {
  /** Path of the certificate's file. */
  readonly file: string;
  readonly names: readonly string[];
  /** Of what is served, in milliseconds of the wall clock; `null`: nothing is. */
  readonly validFromMs: number | null;
  readonly expiresAtMs: number | null;
  /** Why what the files hold now is not served; the pair before it goes on serving. */
  readonly problem: string | null;
}

export interface Staged {
  readonly stage: string;
  readonly generation: number;
}

export type RouteEvent =
  /** No request is open any more towards this activation, which is no longer a member. */
  | {
      readonly kind: 'drained';
      readonly route: string;
      readonly incarnation: IncarnationKey;
      readonly activation: string;
    }
  /** The published snapshot of this generation now survives a loss of power too. */
  | { readonly kind: 'durable'; readonly route: string; readonly generation: number }
  /** The files of a certificate hold something else now: what the route serves with, or its problem, is another. */
  | { readonly kind: 'certificates' }
  /** Faults of the proxy's own have begun to repeat on a route, or have ended. */
  | { readonly kind: 'faults' }
  /** The link to the proxy; after `up`, what it serves must be read anew. */
  | { readonly kind: 'link'; readonly state: 'up' | 'down' };

export interface RouteObservation {
  readonly incarnation: IncarnationKey;
  /** `null` of a stream, which has none. */
  readonly status: number | null;
  readonly body: string | null;
}

export interface HoldOptions {
  /**
   * Each request may wait so long in place of the contract's `holdMs`. The built-in router keeps to that after the term
   * too, for requests that no member takes: until a publication, a release, a hold without it, or so long a silence.
   */
  readonly waitMs?: number;
  /** So many may wait in place of the contract's `holdRequests`. Only the built-in router has the room. */
  readonly requests?: number;
  /** Requests that a member has had for so long are closed now, so that they do not delay its exit. */
  readonly cutAfterMs?: number;
}

export interface SwitchCounts {
  readonly held: number;
  readonly failed: number;
  readonly longestHoldMs: number;
  /** Of the failed, those that a member had and did not finish. Absent where there were none, or nobody can tell. */
  readonly cut?: number;
  /** Of the failed, those that found the hold full. Absent likewise. */
  readonly full?: number;
  /** Of the failed, those whose client left while they were held. Absent likewise. */
  readonly abandoned?: number;
}

export interface RouteCapabilities {
  /** `hold` makes new requests wait. Without it, requests that arrive during a handover may fail. */
  readonly holdsRequests: boolean;
  /** `open` and `drain` answer real counts. Without it, the engine waits for the whole drain time. */
  readonly countsOpenRequests: boolean;
  /** `observe` sees which member answered. Without it, the engine ignores `incarnation` there and relies on `read`. */
  readonly identifiesMember: boolean;
  /**
   * The fence fails no request that was open at the hold: the proxy sends a rejected one again, or `hold` waits for
   * it. Without it, the engine lets open requests finish before the incumbent stops writing. Left out: it does.
   */
  readonly protectsOpenRequests?: boolean;
}

export const ROUTE_DEFAULTS: RouteCapabilities = {
  holdsRequests: true,
  countsOpenRequests: true,
  identifiesMember: true,
};

/** The route of one target in the proxy. Other routes are never touched. */
export interface RoutePort extends Partial<SharePort> {
  /** Left out: it has all of them. */
  readonly capabilities?: RouteCapabilities;
  /** Where they differ from route to route; it goes before `capabilities`. */
  capabilitiesOf?(contract: RouteContract): RouteCapabilities | undefined;
  /** What the proxy says it serves; `absent` when it is reachable and has no such route. */
  read(route: string): Promise<Evidence<RouteState>>;
  /** Renders, validates and acknowledges a snapshot with exactly these members, not yet served. */
  stage(target: string, contract: RouteContract, members: readonly RouteMember[]): Promise<Outcome<Staged>>;
  /** Holds new requests for at most `termMs`; the hold ends by itself towards the last acknowledged snapshot. */
  hold(route: string, termMs: number, options?: HoldOptions): Promise<Outcome<'held'>>;
  /** Ends a hold towards what is served now. */
  release(route: string): Promise<Outcome<'released'>>;
  /** Serves the staged snapshot and lets held requests go. A repeat after a lost answer is harmless. */
  publish(staged: Staged): Promise<Outcome<'published'>>;
  /**
   * Sends a request for `path` through the stable route and answers which member the proxy was seen to use, with its
   * status; with `null` for a route of streams: makes a connection through it, and answers the member that the proxy
   * connected it to. `body`: the beginning of an answer other than 2xx, secrets taken out; `null` of a good
   * one, and of a stream. `host`: whom a route without names of its own is asked for.
   */
  observe(route: string, path: string | null, host?: string): Promise<Evidence<RouteObservation>>;
  /** Requests still open towards an incarnation that is no longer a member. */
  open(route: string, incarnation: IncarnationKey): Promise<Evidence<number>>;
  /** Requests that the members have had for at least `ageMs`, without streams. `absent`: this proxy cannot tell. */
  openOlderThan?(route: string, ageMs: number): Promise<Evidence<number>>;
  /** Removes the target's route. */
  remove(route: string): Promise<Outcome<'removed'>>;
  /**
   * Requests held and failed since the first hold after the last call, or after a release: a switch and its way back,
   * for the outcome line. With `withinMs` it is seen only if that hold is known to be no older.
   */
  switchReport(route: string, withinMs?: number): Promise<Evidence<SwitchCounts>>;
  /**
   * Begins the drain of an incarnation that left: answers how many requests are open towards it now. Those still open
   * after `withinMs` are closed by the proxy, streams included; `drained` follows as soon as none is open. Before
   * that end streams are told. Safe to repeat: of several ends that were asked for the earliest holds.
   */
  drain?(route: string, incarnation: IncarnationKey, withinMs: number): Promise<Evidence<number>>;
  /** These members get requests only while no other takes any. It replaces the last list, and need not be durable. */
  shun?(route: string, activations: readonly string[]): Promise<Outcome<'shunned'>>;
  subscribe?(listener: (event: RouteEvent) => void): void;
}
