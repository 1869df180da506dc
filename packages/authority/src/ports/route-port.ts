import type { RouteContract } from '@idunn/config';
import type { Evidence, Outcome } from '@idunn/kernel';
import type { IncarnationKey } from '@idunn/readiness';
import type { SharePort } from './share-port.ts';

export interface RouteMember {
  readonly incarnation: IncarnationKey;
  readonly activation: string;
  readonly backend: { readonly host: string; readonly port: number };
  /** The backend of each further website that this member serves, by name. It gets no request for the others. */
  readonly websites?: Readonly<Record<string, { readonly host: string; readonly port: number }>>;
  /** The member serves only `websites`, and gets no request for the route's first website. */
  readonly skipsFirstWebsite?: true;
  /** The websites whose backends the router connects to from each client's own address. */
  readonly transparentWebsites?: readonly string[];
  /** Set on read: the Unix socket that the proxy uses instead of `backend`. */
  readonly socket?: string;
  /** Set on read: why the proxy sends this member no traffic. */
  readonly absent?: string;
}

export interface RouteState {
  readonly route: string;
  /** Generation of the snapshot that the proxy serves. */
  readonly generation: number;
  readonly listen: { readonly host: string; readonly port: number };
  readonly protocol: 'http' | 'tcp';
  /** The names that select this route. Empty if there are none. */
  readonly names: readonly string[];
  /** The path prefixes that select this route under those names. Omitted if there are none. */
  readonly prefixes?: readonly string[];
  /** The further websites. The fields above describe the first. */
  readonly websites?: readonly ServedWebsite[];
  /** Set with `websites`: whether the first website has TLS. Otherwise it has TLS if it has certificates. */
  readonly tls?: boolean;
  /** The TLS certificates of all websites. Empty if none serves TLS. */
  readonly certificates: readonly CertificateState[];
  readonly members: readonly RouteMember[];
  /** The number of requests and streams that the proxy's own faults ended recently. Omitted if there are none. */
  readonly faults?: number;
  /** The proxy has not loaded the published configuration, or Idunn's file there was edited. */
  readonly amiss?: { readonly kind: 'lagging' | 'edited'; readonly because: string };
  /**
   * Set if a firewall rule is recorded: `true` while the rule is in the firewall, otherwise the reason why it is not.
   */
  readonly firewall?: true | string;
}

export interface ServedWebsite extends Pick<RouteState, 'listen' | 'names' | 'prefixes'> {
  readonly name: string;
  readonly tls: boolean;
}

export interface CertificateState {
  /** Path of the certificate's file. */
  readonly file: string;
  readonly names: readonly string[];
  /** Validity of the served certificate, in wall-clock milliseconds. `null` if none is served. */
  readonly validFromMs: number | null;
  readonly expiresAtMs: number | null;
  /** Why the current files are not served. The previous certificate and key stay in use. */
  readonly problem: string | null;
}

export interface Staged {
  readonly stage: string;
  readonly generation: number;
}

export type RouteEvent =
  /** This activation is no longer a member, and its last open request has ended. */
  | {
      readonly kind: 'drained';
      readonly route: string;
      readonly incarnation: IncarnationKey;
      readonly activation: string;
    }
  /** The published snapshot of this generation now survives a loss of power too. */
  | { readonly kind: 'durable'; readonly route: string; readonly generation: number }
  /** A certificate's files changed, so the route's certificate or its problem changed too. */
  | { readonly kind: 'certificates' }
  /** The proxy's own faults on a route have started repeating, or have stopped. */
  | { readonly kind: 'faults' }
  /** A request waits for a service that sleeps. */
  | { readonly kind: 'wanted' }
  /** The link to the proxy changed. After `up`, the served routes must be read again. */
  | { readonly kind: 'link'; readonly state: 'up' | 'down' };

export interface RouteObservation {
  readonly incarnation: IncarnationKey;
  /** `null` for a stream, which has no status. */
  readonly status: number | null;
  readonly body: string | null;
}

export interface HoldOptions {
  /**
   * How long each request may wait, overriding the contract's `holdMs`. The built-in router also applies this after the
   * term, to requests that no member takes. That lasts until a publication, a release, a hold without `waitMs`, or a
   * silence of this length.
   */
  readonly waitMs?: number;
  /** How many requests may wait, overriding the contract's `holdRequests`. Only the built-in router supports this. */
  readonly requests?: number;
  /** Requests that have been open at a member for this long are closed now, so that they do not delay its exit. */
  readonly cutAfterMs?: number;
}

export interface QuiesceOptions extends Required<Pick<HoldOptions, 'waitMs' | 'requests'>> {
  /** How long each open request may take. */
  readonly drainMs: number;
}

export interface SwitchCounts {
  readonly held: number;
  readonly failed: number;
  readonly longestHoldMs: number;
  /**
   * Failed requests that a member received and did not finish. Absent if there were none, or if the number is unknown.
   */
  readonly cut?: number;
  /** Requests that failed because too many were already held. Absent if the number is zero or unknown. */
  readonly full?: number;
  /** Failed requests whose client left during the hold. Absent if the number is zero or unknown. */
  readonly abandoned?: number;
}

export interface RouteCapabilities {
  /** Whether `hold` makes new requests wait. If not, requests that arrive during a handover may fail. */
  readonly holdsRequests: boolean;
  /** Whether `open` and `drain` return real counts. If not, the engine waits for the whole drain time. */
  readonly countsOpenRequests: boolean;
  /**
   * Whether `observe` sees which member answered. If not, the engine ignores `incarnation` there and relies on `read`.
   */
  readonly identifiesMember: boolean;
  /**
   * The fence fails no request that was open when the hold began: the proxy resends a rejected request, or `hold` waits
   * for it. If false, the engine lets open requests finish before the incumbent stops writing. Defaults to true.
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
  /** If omitted, the driver has all capabilities. */
  readonly capabilities?: RouteCapabilities;
  /** For capabilities that differ between routes. Takes precedence over `capabilities`. */
  capabilitiesOf?(contract: RouteContract): RouteCapabilities | undefined;
  /** The route as the proxy reports it. `absent` if the proxy is reachable and has no such route. */
  read(route: string): Promise<Evidence<RouteState>>;
  /** Renders, validates and acknowledges a snapshot with exactly these members, not yet served. */
  stage(target: string, contract: RouteContract, members: readonly RouteMember[]): Promise<Outcome<Staged>>;
  /** Holds new requests for at most `termMs`. When the hold expires, requests go to the last acknowledged snapshot. */
  hold(route: string, termMs: number, options?: HoldOptions): Promise<Outcome<'held'>>;
  /** Ends a hold. Held requests go to the snapshot that is served now. */
  release(route: string): Promise<Outcome<'released'>>;
  /** Serves the staged snapshot and releases held requests. Safe to repeat after a lost reply. */
  publish(staged: Staged): Promise<Outcome<'published'>>;
  /**
   * Sends a request for `path` through the stable route, and returns the member that the proxy used and the status. For
   * a stream route `path` is `null`: it opens a connection and returns the member that the proxy connected to. `body`
   * is the start of a non-2xx response with secrets removed, and `null` for a 2xx response or a stream. `host` is the
   * host to request from a route that has no names. `website` names a further website to ask instead of the first.
   */
  observe(route: string, path: string | null, host?: string, website?: string): Promise<Evidence<RouteObservation>>;
  /** Requests still open towards an incarnation that is no longer a member. */
  open(route: string, incarnation: IncarnationKey): Promise<Evidence<number>>;
  /**
   * Requests that have been open at the members for at least `ageMs`, excluding streams. `absent`: this proxy cannot
   * tell.
   */
  openOlderThan?(route: string, ageMs: number): Promise<Evidence<number>>;
  /**
   * Works towards a moment without open requests, and returns how many the members should still finish. New requests
   * wait if they would delay that moment. Call it until it returns 0, and then `hold`. It expires a few seconds after
   * the last call. `absent`: this proxy cannot do it.
   */
  quiesce?(route: string, options: QuiesceOptions): Promise<Evidence<number>>;
  /** Removes the target's route. */
  remove(route: string): Promise<Outcome<'removed'>>;
  /**
   * The requests held and failed since the first hold after the last call or after a release. This covers a switch and
   * its rollback, for the outcome line. With `withinMs`, the counts are returned only if that hold is known to be no
   * older.
   */
  switchReport(route: string, withinMs?: number): Promise<Evidence<SwitchCounts>>;
  /**
   * Starts draining an incarnation that has left the route, and returns its number of open requests. The proxy closes
   * those still open after `withinMs`, including streams, and notifies streams beforehand. A `drained` event follows
   * once none is open. Safe to repeat: the earliest requested deadline applies.
   */
  drain?(route: string, incarnation: IncarnationKey, withinMs: number): Promise<Evidence<number>>;
  /**
   * These members get requests only while no other member takes any. Replaces the previous list, and need not be
   * durable.
   */
  shun?(route: string, activations: readonly string[]): Promise<Outcome<'shunned'>>;
  subscribe?(listener: (event: RouteEvent) => void): void;
}
