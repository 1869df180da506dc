import type { RouteCapabilities, RoutePort } from '@idunn/authority';
import type { Clock, Ids, Outcome, Timers } from '@idunn/kernel';
import type { RouteContract } from '@idunn/release';

export type ProxyName = 'haproxy' | 'nginx';

/** What every proxy driver is given. */
export interface ProxyOptions {
  readonly fleet: string;
  /** The driver's own, private and durable. While it exists, the daemon loads the driver at its start. */
  readonly directory: string;
  /** The fleet's runtime directory. */
  readonly runtime: string;
  /** Takes an activation's secrets out of a text that goes into messages and history (F30). */
  readonly redact: (activation: string, text: string) => Promise<string>;
  readonly log: (text: string) => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ids: Ids;
}

/** A proxy that the operator runs, and that carries routes in the router's place. It opens while the proxy is down. */
export interface ProxyDriver extends RoutePort {
  readonly capabilities: RouteCapabilities;
  /** The routes that it has on record, published or staged. It answers from its own files, without the proxy. */
  routes(): Promise<readonly string[]>;
  readonly region?: RegionFront;
  /** Ends watching. The proxy serves on. */
  close(): void;
}

/** A proxy's part in the routes of a region, on every machine of it. */
export interface RegionFront {
  /** Serves the service's route on this machine; answers the contract by which the router takes its requests. */
  open(service: string, contract: RouteContract): Promise<Outcome<RouteContract>>;
  /** Whether the proxy has the service's route on record. */
  has(service: string): boolean;
  close(service: string): Promise<Outcome<'removed'>>;
}
