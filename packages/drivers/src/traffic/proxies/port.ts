import type { RouteCapabilities, RoutePort } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import type { Clock, Ids, Outcome, Timers } from '@idunn/kernel';

export type ProxyName = 'haproxy' | 'nginx';

export interface ProxyOptions {
  readonly fleet: string;
  /** The driver's private, durable directory. If it exists, the daemon loads the driver at startup. */
  readonly directory: string;
  /** The fleet's runtime directory. */
  readonly runtime: string;
  /** Redacts an activation's secrets from a text that goes into messages and history (F30). */
  readonly redact: (activation: string, text: string) => Promise<string>;
  readonly log: (text: string) => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ids: Ids;
}

/**
 * A driver for a proxy that the operator runs, which carries routes instead of the router. It can be opened while the
 * proxy is down.
 */
export interface ProxyDriver extends RoutePort {
  readonly capabilities: RouteCapabilities;
  /** The recorded routes, published or staged. Read from the driver's own files, without asking the proxy. */
  routes(): Promise<readonly string[]>;
  readonly region?: RegionFront;
  /** Stops watching. The proxy keeps serving. */
  close(): void;
}

/** A proxy's role for the routes of a region, on each of the region's machines. */
export interface RegionFront {
  /** Serves the service's route on this machine. Returns the contract under which the router receives its requests. */
  open(service: string, contract: RouteContract): Promise<Outcome<RouteContract>>;
  /** Whether the proxy has the service's route on record. */
  has(service: string): boolean;
  close(service: string): Promise<Outcome<'removed'>>;
}
