import type { RouteCapabilities, RoutePort } from '@idunn/authority';

/** A proxy that the operator runs, and that carries routes in the router's place. */
export interface ProxyDriver extends RoutePort {
  readonly capabilities: RouteCapabilities;
  /** The routes that it has on record, published or staged. It answers from its own files, without the proxy. */
  routes(): Promise<readonly string[]>;
  /** Ends watching. The proxy serves on. */
  close(): void;
}
